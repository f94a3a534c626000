using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;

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

    /// <summary>Appends two fields: the form that was hashed (canonical if possible, otherwise raw), and the value's SHA-256.</summary>
    public static void AppendHash(ArrayBufferWriter<byte> output, RawJson value)
    {
        var canonical = new ArrayBufferWriter<byte>(value.Utf8.Length + 16);
        bool isCanonical = CanonicalJson.TryWrite(value, canonical, out _);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(isCanonical ? canonical.WrittenSpan : value.Utf8.Span, hash);
        Append(output, isCanonical ? "canonical"u8 : "raw"u8);
        Append(output, hash);
    }
}
