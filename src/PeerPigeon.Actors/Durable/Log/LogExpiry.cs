using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Expires waiting jobs. It keeps one time for each segment, at which it reads that segment again.</summary>
internal sealed class LogExpiry
{
    // Each changed head stays in memory until its commit.
    private const int SegmentsPerCommit = 16;

    private readonly QueueContext _context;
    private readonly WorkLog _log;
    private readonly RowIndex<ValueTuple> _byTime = new();
    private readonly Dictionary<long, long> _times = [];
    private Deadline? _next;
    private MonotonicTime? _loadedAt;
    private long _graceEnd, _lastOldSequence;
    private bool _isSweeping;

    public LogExpiry(QueueContext context, WorkLog log)
    {
        _context = context;
        _log = log;
        log.Segments.Deleted += segment => Forget(segment.Row);
    }

    /// <inheritdoc cref="OutboxWindow.GraceLeft" />
    public TimeSpan? GraceLeft => _loadedAt + TimeSpan.FromMilliseconds(MessageTimes.ReceiptGrace) - _context.Clock.Now;

    /// <summary>Watches a waiting job of an earlier run. It does not expire before late receipts have had the time to arrive.</summary>
    public void Load(Job job)
    {
        if (_loadedAt is null)
        {
            _loadedAt = _context.Clock.Now;
            _graceEnd = _context.Now + MessageTimes.ReceiptGrace;
        }

        _lastOldSequence = Math.Max(_lastOldSequence, job.Id.Sequence);
        Watch(job.Segment.Row, Math.Max(job.Expires, _graceEnd));
    }

    public void Watch(long row, long expires)
    {
        if (expires >= DurableId.Never || (_times.TryGetValue(row, out long watched) && watched <= expires))
            return;
        Forget(row);
        _times[row] = expires;
        _byTime.Add(new RowPosition(expires, row));
        AwaitFirst();
    }

    private void Forget(long row)
    {
        if (_times.Remove(row, out long time))
            _byTime.Remove(new RowPosition(time, row));
    }

    private void AwaitFirst()
    {
        if (_isSweeping || _byTime.Count == 0 || _next?.At <= _byTime.First.Position.Sequence)
            return;
        _next?.Cancel();
        _next = _context.Deadlines.Add(_byTime.First.Position.Sequence, Sweep);
    }

    private void Sweep()
    {
        _next = null;
        _isSweeping = true;
        long now = _context.Now;
        for (var count = 0; count < SegmentsPerCommit && _byTime.Count > 0 && _byTime.First.Position.Sequence <= now; count++)
            Review(_log.Segments.Get(_byTime.First.Position.Row), now);
        _context.Journal.AfterCommit(() =>
        {
            _isSweeping = false;
            AwaitFirst();
        });
    }

    private void Review(LogSegment segment, long now)
    {
        Forget(segment.Row);
        foreach (Progress progress in segment.Consumers)
        {
            foreach (int index in Bits.In(progress.Waiting & ~progress.Unstored))
            {
                Job job = new(progress, index);
                long expires = Math.Max(_context.ExpiryOf(job.Expires), job.Id.Sequence <= _lastOldSequence ? _graceEnd : 0);
                if (expires <= now)
                    _log.Expire(job);
                else
                    Watch(segment.Row, expires);
            }
        }
    }
}
