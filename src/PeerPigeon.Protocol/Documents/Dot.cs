using System.Globalization;
using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>An event of one replica. A replica is one run of a peer, so a restored state directory never reuses a dot.</summary>
/// <param name="Replica">Chosen at random for each run.</param>
/// <param name="Number">Counts the replica's events.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Dot(ulong Replica, long Number)
{
    /// <summary>Reads what <see cref="ToString"/> wrote, and no other spelling: the signature covers the text.</summary>
    public static bool TryParse(string text, out Dot dot)
    {
        dot = default;
        if (text.Length < 18 || !ulong.TryParse(text.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong replica)
            || !long.TryParse(text.AsSpan(17), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            || number > JsonNumber.MaxSafeInteger)
            return false;
        dot = new(replica, number);
        return dot.ToString() == text;
    }

    /// <inheritdoc />
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Replica:x16}.{Number}");
}
