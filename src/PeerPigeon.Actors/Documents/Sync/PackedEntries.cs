using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Compresses the encrypted values of entries for one transfer, and restores them (docs/internals/protocol.md, "Compression").</summary>
/// <remarks>
/// Ciphertext does not compress, and the stored form must stay as it was signed. The sender therefore compresses the plaintext, and encrypts it
/// with the value's own key. A receiver that has this key recreates the original ciphertext, and any other learns nothing new but a length.
/// </remarks>
/// <param name="contextOf">The associated data of a value, by its stored key.</param>
internal sealed class PackedEntries(NetworkCipher cipher, Func<string, string> contextOf)
{
    private const string Sealed = "sealed", Packed = "packed";

    public RawJson Pack(RawJson entry)
    {
        if (entry.Utf8.Length < Compression.MinBytes || FieldOf(entry, Sealed) is not { } field)
            return entry;
        (RawJson value, byte[] bytes, string context) = field;
        if (cipher.TryRepack(bytes, context, Compress) is not { } packed || packed.Length >= bytes.Length)
            return entry;

        // The receiver restores only the canonical encoding, so any other would fail its signature check.
        return value.Utf8.Span.SequenceEqual(ValueOf(Sealed, bytes)) ? Replace(entry, value, ValueOf(Packed, packed)) : entry;
    }

    /// <returns>False if this peer lacks the key of an entry, or the entries are malformed.</returns>
    public bool TryRestore(ref ImmutableArray<RawJson> entries)
    {
        // The original entries fitted into one frame.
        int room = ProtocolLimits.Default.MaxMessageBytes;
        RawJson[] restored = [.. entries];
        for (var i = 0; i < restored.Length; i++)
        {
            if (FieldOf(restored[i], Packed) is not { } field)
                continue;
            (RawJson value, byte[] bytes, string context) = field;
            if (cipher.TryRestore(bytes, context, packed => PackedText.TryUnpack(packed, room)) is not { } original)
                return false;
            room = Math.Max(room - original.Length, 0);
            restored[i] = Replace(restored[i], value, ValueOf(Sealed, original));
        }

        entries = [.. restored];
        return true;
    }

    private static byte[] Compress(byte[] plaintext)
    {
        var output = new ArrayBufferWriter<byte>();
        PackedText.Pack(plaintext, compresses: true, output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] ValueOf(string field, byte[] bytes) =>
        [.. "{\""u8, .. System.Text.Encoding.ASCII.GetBytes(field), .. "\":\""u8, .. Base64Url.EncodeToUtf8(bytes), .. "\"}"u8];

    private static RawJson Replace(RawJson entry, RawJson value, byte[] replacement)
    {
        ReadOnlySpan<byte> whole = entry.Utf8.Span;
        _ = whole.Overlaps(value.Utf8.Span, out int start);
        return new((byte[])[.. whole[..start], .. replacement, .. whole[(start + value.Utf8.Length)..]]);
    }

    private (RawJson Value, byte[] Bytes, string Context)? FieldOf(RawJson entry, string field) =>
        entry.TryGetMember("value", out RawJson value) && value.Base64UrlField(field) is { } bytes && entry.StringField("key") is { } key
            ? (value, bytes, contextOf(key))
            : null;
}
