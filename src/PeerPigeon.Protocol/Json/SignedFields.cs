using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>Encodes the fields that a signature covers, each as a four-byte big-endian length followed by its bytes.</summary>
internal static class SignedFields
{
    public static void Append(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> field)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(4), field.Length);
        output.Advance(4);
        output.Write(field);
    }

    public static void AppendText(ArrayBufferWriter<byte> output, ReadOnlySpan<char> text)
    {
        Span<byte> room = output.GetSpan(4 + Encoding.UTF8.GetByteCount(text));
        int length = Encoding.UTF8.GetBytes(text, room[4..]);
        BinaryPrimitives.WriteInt32BigEndian(room, length);
        output.Advance(4 + length);
    }

    /// <summary>Appends two fields: the form that was hashed (canonical if possible, otherwise raw), and the value's SHA-256.</summary>
    public static void AppendHash(ArrayBufferWriter<byte> output, RawJson value)
    {
        var canonical = new ArrayBufferWriter<byte>(value.Utf8.Length + 16);
        bool isCanonical = CanonicalJson.TryWrite(value, canonical, out _);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        ThreadSha256.Hash(isCanonical ? canonical.WrittenSpan : value.Utf8.Span, hash);
        Append(output, isCanonical ? "canonical"u8 : "raw"u8);
        Append(output, hash);
    }
}
