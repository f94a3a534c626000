using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>Puts a number before the words that agree with it.</summary>
internal static class Plural
{
    /// <param name="many">The default is the singular with an "s".</param>
    public static string Of(long number, string one, string? many = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{number} {(number == 1 ? one : many ?? one + "s")}");
}
