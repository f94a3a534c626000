using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Reads the chunks of a packet one after the other; stops at the first with an invalid length.</summary>
internal ref struct ChunkReader(ReadOnlySpan<byte> chunks)
{
    // Offsets instead of spans: reloading a span that was just stored is slow, and this runs for every packet.
    private readonly ReadOnlySpan<byte> _chunks = chunks;
    private int _start;
    private int _end;
    private int _next;

    public readonly byte Type => _chunks[_start];

    public readonly byte Flags => _chunks[_start + 1];

    public readonly ReadOnlySpan<byte> Body => _chunks[(_start + 4).._end];

    public bool Next()
    {
        if (_chunks.Length - _next < 4)
            return false;
        int length = BinaryPrimitives.ReadUInt16BigEndian(_chunks[(_next + 2)..]);
        if (length < 4 || length > _chunks.Length - _next)
            return false;

        _start = _next;
        _end = _start + length;
        _next = _start + ((length + 3) & ~3);
        return true;
    }
}
