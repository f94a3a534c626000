namespace PeerPigeon.Hocon.Tests;

internal static class Reading
{
    public static HoconSettings Settings(string hocon) => new(HoconValue.Parse(hocon));

    /// <summary>The text as the PeerPigeon writer renders it.</summary>
    public static string Written(string hocon) => HoconValue.Parse(hocon).GetObject()!.ToString();
}
