using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The receiving half of a session: orders segments, drops duplicates, reassembles messages and schedules acknowledgements.</summary>
/// <param name="deliver">Receives each message once, in order, with the local time at which its last segment was first sent.</param>
internal sealed class SegmentReceiver(Action<ReadOnlyMemory<byte>, MonotonicTime> deliver)
{
    public static readonly TimeSpan AckDelay = TimeSpan.FromMilliseconds(500);

    // Half of the smallest window, so that a sender never waits for a delayed acknowledgement.
    private const int AckBytes = 8 * 1024, AckSegments = 32;

    private readonly Dictionary<long, (ReadOnlyMemory<byte> Data, MonotonicTime SentAt)> _early = [];
    private readonly PooledBytes _partial = new();
    private int _earlyBytes;
    private int _unacknowledgedBytes;
    private long _acknowledged;

    /// <summary>The number of the last segment that was received in order.</summary>
    public long Received { get; private set; }

    /// <summary>When an acknowledgement must be sent, unless data carries it earlier.</summary>
    public MonotonicTime? AckDeadline { get; private set; }

    public int BufferedBytes => _earlyBytes + _partial.Capacity;

    /// <returns>False if the sender violated the protocol.</returns>
    public bool Receive(Segment segment, MonotonicTime now)
    {
        if (segment.Number > Received + SegmentSender.MaxSegments || segment.Data.Length > 2 * SegmentSender.MaxSegmentBytes)
            return false;
        bool isExpected = segment.Number == Received + 1 && segment.Age == TimeSpan.Zero && !segment.Data.IsEmpty;
        if (segment.Number > Received && _early.TryAdd(segment.Number, (segment.Data, now - segment.Age)))
            _earlyBytes += segment.Data.Length;
        while (_early.Remove(Received + 1, out (ReadOnlyMemory<byte> Data, MonotonicTime SentAt) next))
        {
            Received++;
            _earlyBytes -= next.Data.Length;
            _unacknowledgedBytes += next.Data.Length;
            if (!TryReassemble(next.Data, next.SentAt))
                return false;
        }

        bool canWait = isExpected && _unacknowledgedBytes < AckBytes && Received - _acknowledged < AckSegments;
        AckDeadline = canWait ? AckDeadline ?? now + AckDelay : now;
        return true;
    }

    /// <summary>Makes a delayed acknowledgement due.</summary>
    public void Hurry(MonotonicTime now) => AckDeadline = AckDeadline is null ? null : now;

    public void OnAckSent()
    {
        _acknowledged = Received;
        _unacknowledgedBytes = 0;
        AckDeadline = null;
    }

    private bool TryReassemble(ReadOnlyMemory<byte> data, MonotonicTime sentAt)
    {
        var fields = new BinaryFieldReader(data);
        while (!fields.Remaining.IsEmpty)
        {
            long header = fields.ReadNumber();
            ReadOnlyMemory<byte> fragment = fields.ReadBytes(header >> 1);
            if (fields.HasFailed || _partial.Length + fragment.Length > SessionMessage.MaxBytes)
                return false;
            bool isLast = (header & 1) == 1;
            if (isLast && _partial.Length == 0)
            {
                deliver(fragment, sentAt);
                continue;
            }

            _partial.Append(fragment.Span);
            if (!isLast)
                continue;
            byte[] message = _partial.Content.ToArray();
            _partial.Clear();
            deliver(message, sentAt);
        }

        return true;
    }
}
