using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Carries messages in both directions, once and in order, over packets that may be lost, duplicated or reordered.</summary>
/// <param name="next">Provides the next message when the window has room. Until then the owner can still reorder or withdraw it.</param>
/// <param name="deliver">Receives each incoming message, with the local time at which it was sent.</param>
internal sealed class ReliableChannel(Func<SessionMessage?> next, Action<ReadOnlyMemory<byte>, MonotonicTime> deliver)
{
    private readonly SegmentReceiver _receiver = new(deliver);
    private readonly PooledBytes _large = new();
    private ReadOnlyMemory<byte> _remainder;        // of a message that did not fit into its segment
    private TimeSpan _clockOffset;

    public SegmentSender Sender { get; } = new();

    /// <summary>When <see cref="Poll"/> must be called next; null if nothing is pending.</summary>
    public MonotonicTime? Deadline => MonotonicTime.Earlier(Sender.Deadline, _receiver.AckDeadline);

    /// <summary>When an acknowledgement is due, which needs no room in any window.</summary>
    public MonotonicTime? AckDeadline => _receiver.AckDeadline;

    /// <summary>Whether every message taken so far has been acknowledged.</summary>
    public bool IsDrained => Sender.NextNumber == Sender.Acknowledged + 1 && _remainder.IsEmpty;

    /// <summary>Whether the next segment continues a message.</summary>
    public bool IsInMessage => !_remainder.IsEmpty;

    /// <summary>While the next message is being taken: the room that is left in its segment.</summary>
    public int Room { get; private set; }

    public int BufferedBytes => Sender.BufferedBytes + _remainder.Length + _receiver.BufferedBytes;

    /// <returns>False if the other side violated the protocol.</returns>
    public bool Receive(Segment segment, MonotonicTime now)
    {
        _clockOffset = segment.Time - ToWire(now);
        Sender.OnAck(segment.Ack, ToWire(now) - segment.Echo, now);
        return segment.Number == 0 || _receiver.Receive(segment, now);
    }

    /// <inheritdoc cref="SegmentReceiver.Hurry" />
    public void HurryAck(MonotonicTime now) => _receiver.Hurry(now);

    /// <summary>Returns an acknowledgement without data, for a segment that may wait before it is sent.</summary>
    public Segment Acknowledge(MonotonicTime now) => new(_receiver.Received, ToWire(now), ToWire(now) + _clockOffset, 0, TimeSpan.Zero, default);

    /// <summary>Queues an empty segment, which the other side acknowledges at once.</summary>
    public void Probe(MonotonicTime now) => Sender.Add([], now);

    /// <summary>Returns the next segment to transmit, or null. Call it until it returns null.</summary>
    /// <param name="buffers">Scratch space.</param>
    /// <param name="now">Monotonic time.</param>
    /// <param name="maySendData">False to send only an acknowledgement.</param>
    public Segment? Poll(SegmentBuffers buffers, MonotonicTime now, bool maySendData = true)
    {
        if (maySendData && Sender.Deadline <= now)
            Sender.OnTimeout(now);
        OutgoingSegment? data = maySendData && Sender.HasRoom ? Sender.Transmit(now) ?? Fill(buffers, now) : null;
        if (data is null && !(_receiver.AckDeadline <= now))
            return null;
        _receiver.OnAckSent();
        return new(_receiver.Received, ToWire(now), ToWire(now) + _clockOffset, data?.Number ?? 0, now - (data?.CreatedAt ?? now), data?.Data);
    }

    // A segment carries a time as the duration since the start of its sender's clock.
    private static TimeSpan ToWire(MonotonicTime time) => time - MonotonicTime.Start;

    private OutgoingSegment? Fill(SegmentBuffers buffers, MonotonicTime now)
    {
        ArrayBufferWriter<byte> segment = buffers.Segment;
        segment.ResetWrittenCount();
        while (Sender.SegmentBytes - segment.WrittenCount is > 0 and int room)
        {
            if (_remainder.IsEmpty)
            {
                Room = room;
                if (next() is not { } message)
                    break;
                buffers.Message.ResetWrittenCount();
                message.Write(buffers.Message);
                if (buffers.Message.WrittenCount > room)
                    _large.Append(buffers.Message.WrittenSpan);
                _remainder = _large.Length > 0 ? _large.Content : buffers.Message.WrittenMemory;
            }

            int length = Math.Min(_remainder.Length, room);
            bool isLast = length == _remainder.Length;
            segment.WriteNumber((2 * length) + (isLast ? 1 : 0));
            segment.Write(_remainder.Span[..length]);
            _remainder = isLast ? default : _remainder[length..];
            if (isLast)
                _large.Clear();
        }

        if (segment.WrittenCount > 0)
            Sender.Add(segment.WrittenSpan.ToArray(), now);
        return Sender.Transmit(now);
    }
}

/// <summary>Scratch space that all channels of one actor share.</summary>
internal sealed class SegmentBuffers
{
    public ArrayBufferWriter<byte> Segment { get; } = new();

    public ArrayBufferWriter<byte> Message { get; } = new();

    public ArrayBufferWriter<byte> Ciphertext { get; } = new();
}
