using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Durable;

/// <summary>Bounds the finished messages without content that stay in the log. Those with a deduplication key then move to the archive.</summary>
internal sealed class LogHistory(QueueContext context, WorkLog log, KeyArchive archive)
{
    private readonly Queue<Item> _handled = [], _others = [];
    private readonly List<Item> _retired = [];      // they wait until they fill a block
    private Deadline? _sweep;
    private bool _isTrimDue;

    public void Add(LogMessage message) => Add(ItemOf(message));

    public static Item ItemOf(LogMessage message) =>
        new(message.Segment.Row, message.Index, message.Entry.FinishedAt, message.State == QueueState.Handled);

    public void Add(Item item)
    {
        Queue<Item> history = item.IsHandled ? _handled : _others;
        history.Enqueue(item);
        SweepAt(context.HistoryEndOf(item.FinishedAt));
        if (history.Count <= OutgoingHistory.Length || _isTrimDue)
            return;

        // The caller still uses the message that it has finished, and may use others.
        _isTrimDue = true;
        bool mayDefer = context.Journal.IsDeferring;
        context.Clock.Next(() => Trim(mayDefer));
    }

    private static OutgoingMessage RecordOf(long row, Job work) => new(row, work.Entry.Id, work.To, work.Topic)
    {
        From = work.Segment.From, Id = work.Id, KeyHash = work.Entry.KeyHash, Size = work.Size, EnqueuedAt = work.EnqueuedAt,
        FinishedAt = work.FinishedAt, Outcome = work.Outcome, Worker = work.Worker, Extension = work.Mark?.Extension ?? 0,
    };

    private static FanOut RecordOf(long row, LogMessage whole)
    {
        LogEntry entry = whole.Entry;
        Job[] parts = [.. whole.Jobs];
        FanOut record = new(row, entry.Id, To.Subscribers, entry.Topic)
        {
            From = whole.Segment.From, KeyHash = entry.KeyHash, Size = entry.Size, EnqueuedAt = entry.EnqueuedAt, FinishedAt = entry.FinishedAt,
            Subscribers = [.. parts.Where(part => !part.IsOpenPart).Select(part => part.To.SubscriberName!)],
            IsOpen = Array.Exists(parts, part => part.IsOpenPart), IsGuarded = true,
        };
        foreach (Job part in parts)
            record.Forget(part.State);
        return record;
    }

    // It may have been revived or removed since it entered the history.
    private LogMessage? Find(Item item) =>
        log.Segments.Find(item.Row) is { } segment && new LogMessage(segment, item.Index) is { Exists: true, HasContent: false } message
            ? message
            : null;

    private void Trim(bool mayDefer)
    {
        _isTrimDue = false;
        using QueueJournal.Deferral _ = context.Journal.Defer(mayDefer);
        foreach (Queue<Item> history in (ReadOnlySpan<Queue<Item>>)[_handled, _others])
        {
            while (history.Count > OutgoingHistory.Length)
                Retire(history.Dequeue());
        }
    }

    private void Retire(Item item)
    {
        if (Find(item) is not { } message)
            return;
        if (message.Entry.KeyHash == 0)
        {
            log.Remove(message);
            return;
        }

        _retired.Add(item);
        SweepAt(context.KeyEndOf(item.FinishedAt));
        if (_retired.Count >= KeyArchive.RowsPerBlock)
            Archive();
    }

    private void Archive()
    {
        LogMessage[] messages = [.. _retired.Select(Find).OfType<LogMessage>().Distinct()];
        _retired.Clear();
        archive.Add(Array.ConvertAll(messages, IArchivable (message) =>
            message.Segment.IsEvent ? RecordOf(context.Journal.NewRow(), message) : RecordOf(context.Journal.NewRow(), message.Work)));
        Array.ForEach(messages, log.Remove);
    }

    private void SweepAt(long time)
    {
        if (_sweep?.At <= time)
            return;
        _sweep?.Cancel();
        _sweep = context.HistoryDeadlines.Add(time, Sweep);
    }

    private void Sweep()
    {
        _sweep = null;
        long now = context.Confirmed.Now;
        _retired.RemoveAll(item => RemoveAt(item, context.KeyEndOf));
        foreach (Queue<Item> history in (ReadOnlySpan<Queue<Item>>)[_handled, _others])
        {
            for (int left = history.Count; left > 0; left--)
            {
                Item item = history.Dequeue();
                if (!RemoveAt(item, context.HistoryEndOf))
                    history.Enqueue(item);
            }
        }

        bool RemoveAt(Item item, Func<long, long> endOf)
        {
            // A late receipt or a revival may have finished it again.
            LogMessage? message = endOf(item.FinishedAt) <= now ? Find(item) : null;
            long end = endOf(message?.Entry.FinishedAt ?? item.FinishedAt);
            if (end > now)
                SweepAt(end);
            else if (message is { } ended)
                log.Remove(ended);
            return end <= now;
        }
    }

    /// <summary>A finished message.</summary>
    [StructLayout(LayoutKind.Auto)]
    public readonly record struct Item(long Row, int Index, long FinishedAt, bool IsHandled);
}
