using System.Globalization;
using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>
/// Identifies a write or a creation. Each run of a peer chooses its dots at random, so a restored state directory does not reuse any.
/// </summary>
/// <param name="Replica">For a write, the run. For a creation, one of a few ids that all runs share.</param>
/// <param name="Number">Increases with each event of the run.</param>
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
