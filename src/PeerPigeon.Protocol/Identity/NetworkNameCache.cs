using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Reads network names from the wire without a new string for each frame.</summary>
internal static class NetworkNameCache
{
    private static readonly ParseCache<NetworkName> Recent = new(slots: 256);

    public static bool TryRead(ReadOnlySpan<byte> body, bool escaped, out NetworkName name, [NotNullWhen(false)] out string? error)
    {
        name = default;
        error = null;
        if (!escaped)
        {
            if (body.SequenceEqual("global"u8) || Recent.TryFind(body, out name))
                return true;
        }

        if (body.Length > NetworkName.MaxLength * 6)
        {
            error = $"network name of {body.Length} bytes exceeds {NetworkName.MaxLength} characters";
            return false;
        }

        if (!NetworkName.TryParse(JsonUnescaper.ToText(body, escaped), out name, out error))
        {
            error = "network name must have 1 to 64 characters, without control characters or ':'";
            return false;
        }

        if (!escaped && !body.IsEmpty)
            Recent.Remember(body, name);
        return true;
    }
}
