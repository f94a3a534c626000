namespace PeerPigeon.Dashboard.Display;

/// <summary>Maps a network name to a stable colour. The name is always shown too, so colour is never the only cue.</summary>
internal static class NetworkHue
{
    private const int Hues = 7;

    /// <summary>The CSS class for the network's colour.</summary>
    public static string Of(string network) => network switch
    {
        "global" => "hue-global",
        "gaming" => "hue-0",
        "work" => "hue-1",
        "family" => "hue-2",
        "test" => "hue-3",
        _ => $"hue-{Hash(network) % Hues}",
    };

    private static uint Hash(string text)
    {
        uint hash = 2_166_136_261;      // FNV-1a, folded
        foreach (char c in text)
            hash = (hash ^ c) * 16_777_619;
        return hash ^ (hash >> 15);
    }
}
