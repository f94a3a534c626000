using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace PeerPigeon.Protocol;

/// <summary>The SHA-256 of a roster statement's signed fields. It leaves out the signature, which anyone can alter without breaking it.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct StatementId(UInt128 High, UInt128 Low) : IComparable<StatementId>
{
    /// <summary>The most ids in one list.</summary>
    public const int MaxCount = 128;

    private const int Bytes = 32;

    public static StatementId Of(ReadOnlySpan<byte> fields) => From(SHA256.HashData(fields));

    public static StatementId Read(ref BinaryFieldReader fields) => fields.ReadBytes(Bytes) is { IsEmpty: false } bytes ? From(bytes.Span) : default;

    public static ImmutableArray<StatementId> ReadList(ref BinaryFieldReader fields)
    {
        var ids = new StatementId[fields.ReadNumber(MaxCount)];
        for (var i = 0; i < ids.Length; i++)
            ids[i] = Read(ref fields);
        return ImmutableCollectionsMarshal.AsImmutableArray(ids);
    }

    public static void Write(ArrayBufferWriter<byte> output, ImmutableArray<StatementId> ids)
    {
        output.WriteNumber(ids.Length);
        foreach (StatementId id in ids)
            id.Write(output);
    }

    public void Write(ArrayBufferWriter<byte> output) => output.Write(ToBytes());

    public byte[] ToBytes()
    {
        byte[] bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, High);
        BinaryPrimitives.WriteUInt128BigEndian(bytes.AsSpan(Bytes / 2), Low);
        return bytes;
    }

    public int CompareTo(StatementId other) => (High, Low).CompareTo((other.High, other.Low));

    /// <summary>The first 12 hexadecimal digits, by which operators name a statement.</summary>
    public override string ToString() => High.ToString("x32", CultureInfo.InvariantCulture)[..12];

    private static StatementId From(ReadOnlySpan<byte> hash) =>
        new(BinaryPrimitives.ReadUInt128BigEndian(hash), BinaryPrimitives.ReadUInt128BigEndian(hash[(Bytes / 2)..]));
}
