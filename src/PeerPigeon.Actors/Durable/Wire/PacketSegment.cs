using System.Buffers;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Packs queue packets for one member into a segment: its type, followed by each packet in <see cref="DeltaEncoding"/>.</summary>
internal sealed class PacketSegment
{
    private const byte Type = 13;

    private readonly ArrayBufferWriter<byte> _packed = new(), _previous = new();
    private int _count, _length;

    public bool IsEmpty => _count == 0;

    public static bool IsSegment(ReadOnlySpan<byte> bytes) => bytes is [Type, _, ..];

    /// <summary>Reads a segment, or a single packet.</summary>
    /// <returns>Null in place of a packet that is malformed or of an unknown type.</returns>
    public static List<QueuePacket?> Read(ReadOnlyMemory<byte> bytes)
    {
        if (!IsSegment(bytes.Span))
            return [QueuePacket.Read(bytes)];

        List<QueuePacket?> packets = [];
        byte[]? entry = [];
        for (var fields = new BinaryFieldReader(bytes[1..]); entry is not null && !fields.Remaining.IsEmpty;)
        {
            entry = packets.Count < DeltaEncoding.MaxEntries ? fields.ReadDelta(entry) : null;
            packets.Add(QueuePacket.Read(entry));
        }

        return packets;
    }

    /// <returns>False if the segment is full, and must be taken. An empty one accepts any packet.</returns>
    public bool TryAdd(ReadOnlySpan<byte> packet)
    {
        if (IsEmpty)
            _packed.WriteNumber(Type);
        _packed.WriteDelta(packet, _previous.WrittenSpan);
        if (_count == DeltaEncoding.MaxEntries || (!IsEmpty && _packed.WrittenCount > DeltaEncoding.MaxBytes))
            return false;

        _count++;
        _length = _packed.WrittenCount;
        _previous.ResetWrittenCount();
        _previous.Write(packet);
        return true;
    }

    /// <summary>Empties the segment. A segment of one is the packet itself, which every version reads.</summary>
    public byte[] Take()
    {
        byte[] bytes = _count == 1 ? _previous.WrittenSpan.ToArray() : _packed.WrittenSpan[.._length].ToArray();
        _count = 0;
        _packed.ResetWrittenCount();
        _previous.ResetWrittenCount();
        return bytes;
    }
}
