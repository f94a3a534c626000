using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>The location and kind of one value or field name in JSON text.</summary>
/// <param name="Start">First byte; of a string, its opening quote.</param>
/// <param name="Length">Bytes, quotes included; zero when absent.</param>
/// <param name="Escaped">Whether a string holds a backslash.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct JsonSlice(int Start, int Length, RawJsonKind Kind, bool Escaped)
{
    public bool IsAbsent => Length == 0;

    public int End => Start + Length;

    public ReadOnlySpan<byte> Of(ReadOnlySpan<byte> utf8) => utf8.Slice(Start, Length);

    /// <summary>The bytes between the quotes of a string.</summary>
    public ReadOnlySpan<byte> BodyOf(ReadOnlySpan<byte> utf8) => utf8.Slice(Start + 1, Length - 2);
}
