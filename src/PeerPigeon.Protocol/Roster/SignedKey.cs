using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;

namespace PeerPigeon.Protocol;

/// <summary>A message key of a managed network, signed by the member that created it.</summary>
internal sealed class SignedKey
{
    public const int SecretBytes = 32;

    private const int MaxBytes = 8192;

    private SignedKey(ReadOnlyMemory<byte> encoded) => Encoded = encoded;

    public ReadOnlyMemory<byte> Encoded { get; }

    public PeerId Creator { get; private init; }

    public ReadOnlyMemory<byte> Secret { get; private init; }

    /// <summary>Whether it is from the private network that was adopted. Such a key only decrypts, because non-members have it.</summary>
    public bool IsAdopted { get; private init; }

    /// <summary>The latest statements that its creator knew.</summary>
    public ImmutableArray<StatementId> Follows { get; private init; }

    /// <summary>A hash of creator and secret.</summary>
    public UInt128 Id { get; private init; }

    public ReadOnlySpan<byte> Signature => Encoded.Span[^RosterStatement.SignatureBytes..];

    public static SignedKey Create(
        PeerId root, PeerId creator, ReadOnlySpan<byte> secret, bool isAdopted, ImmutableArray<StatementId> follows, Func<byte[], byte[]> sign)
    {
        var output = new ArrayBufferWriter<byte>();
        output.WritePeer(creator);
        output.Write(secret);
        output.WriteFlag(isAdopted);
        StatementId.Write(output, follows);
        output.Write(sign(RosterSigning.Bytes("key", root, output.WrittenSpan)));
        return Read(output.WrittenSpan.ToArray()) ?? throw new InvalidOperationException("the message key is malformed");
    }

    /// <returns>Null if it is malformed. The signature is not checked.</returns>
    public static SignedKey? Read(ReadOnlyMemory<byte> encoded)
    {
        if (encoded.Length is < PeerId.ByteLength + SecretBytes + RosterStatement.SignatureBytes or > MaxBytes)
            return null;
        var fields = new BinaryFieldReader(encoded[..^RosterStatement.SignatureBytes]);
        SignedKey key = new(encoded)
        {
            Creator = fields.ReadPeer(), Secret = fields.ReadBytes(SecretBytes), IsAdopted = fields.ReadFlag(),
            Follows = StatementId.ReadList(ref fields),
            Id = BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(encoded.Span[..(PeerId.ByteLength + SecretBytes)])),
        };
        return fields.HasFailed ? null : key;
    }

    public byte[] SignedBytes(PeerId root) => RosterSigning.Bytes("key", root, Encoded.Span[..^RosterStatement.SignatureBytes]);
}
