using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the oldest failed job whose room the quota may take.</summary>
internal sealed class LogEviction
{
    // A search that finds nothing may have read many heads, so a full quota must not repeat it for each call.
    private static readonly TimeSpan SearchPause = TimeSpan.FromSeconds(1);

    private readonly QueueContext _context;
    private readonly WorkLog _log;
    private (MonotonicTime Until, To? Only, bool HasFresh) _failedSearch;
    private long _firstEvictable;      // no evictable job has a lower sequence number

    public LogEviction(QueueContext context, WorkLog log)
    {
        _context = context;
        _log = log;
        log.Finished += OnFinished;
    }

    public Eviction? FindOldest(EvictionSearch search)
    {
        if (_log.Consumers.All.All(consumer => consumer.Counts.Failed == 0))
            return null;
        if (_context.Clock.Now < _failedSearch.Until && _failedSearch.Only == search.Only)
        {
            search.HasFresh |= _failedSearch.HasFresh;
            return null;
        }

        long start = _firstEvictable;
        _firstEvictable = long.MaxValue;
        var hasSkippedRevival = false;
        foreach (Job job in _log.Index.Scan(start, LogIndex.Evictable).Where(job => job.IsEvictable))
        {
            _firstEvictable = Math.Min(_firstEvictable, job.MessageId.Sequence);
            if (!FreesRoom(job, search))
                continue;
            if (!search.IsRevived(job.Entry.Id))
                return new(job.MessageId, job.State, () => _log.Evict(_log.Index.FindJob(job.MessageId)!.Value));
            hasSkippedRevival = true;
        }

        if (!hasSkippedRevival)
            _failedSearch = (_context.Clock.Now + SearchPause, search.Only, search.HasFresh);
        return null;
    }

    private static bool FreesRoom(Job job, EvictionSearch search)
    {
        long surelyOverAt = MessageTimes.SurelyOverAt(job.Expires, job.FinishedAt, job.Lifetime);
        return !search.MayBeFresh(job.Segment.Row, job.State, job.Expires, surelyOverAt)
            && search.Selects(job.To, job.Segment.Selection) && !job.Segment.IsPinned(job.Index);
    }

    // The last outcome of an event can make its failed parts evictable.
    private void OnFinished(Job job)
    {
        if (!LogMessage.Of(job).HasContent || job.Segment.IsPinned(job.Index))
            return;
        _firstEvictable = Math.Min(_firstEvictable, job.Entry.Id.Sequence);
        _failedSearch = default;
    }
}
