using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>A 96-bit STUN transaction id as a value type. Zero means none.</summary>
internal readonly record struct StunTransaction(ulong High, uint Low)
{
    /// <param name="id"><see cref="Stun.TransactionBytes"/> bytes.</param>
    public StunTransaction(ReadOnlySpan<byte> id)
        : this(BinaryPrimitives.ReadUInt64BigEndian(id), BinaryPrimitives.ReadUInt32BigEndian(id[8..]))
    {
    }

    public void CopyTo(Span<byte> id)
    {
        BinaryPrimitives.WriteUInt64BigEndian(id, High);
        BinaryPrimitives.WriteUInt32BigEndian(id[8..], Low);
    }
}
