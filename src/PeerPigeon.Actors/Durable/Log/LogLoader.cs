using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Fills the log with the segments of earlier runs. None of them stays in memory.</summary>
internal sealed class LogLoader(QueueContext context, WorkLog log, MessageIds ids, WorkBacklog backlog)
{
    private readonly List<LogHistory.Item> _history = [];

    /// <returns>False if the head is malformed.</returns>
    public bool Load(long row, ref BinaryFieldReader fields)
    {
        if (LogSegment.Read(row, ref fields) is not { } segment)
            return false;
        if (segment.From != context.Self)
        {
            KeepForeign(segment);
            return true;
        }

        ids.Observe(segment.Id.Sequence);
        foreach (int index in Bits.In(segment.Present))
            Load(new LogMessage(segment, index));
        log.Segments.Load(segment);
        return true;
    }

    public void Start()
    {
        foreach (LogHistory.Item item in _history.OrderBy(item => item.FinishedAt))
            log.History.Add(item);
        _history.Clear();
        _history.TrimExcess();
        foreach (Consumer consumer in log.Consumers.All)
            log.Scheduled.Watch(consumer);
        if (log.Consumers.All.Any(consumer => consumer.Counts.Waiting > 0))
            context.Endpoints.ExpectReceipts();
        backlog.Start();
    }

    private void Load(LogMessage message)
    {
        ids.Observe(message.Entry.Id.Sequence);
        context.Confirmed.Observe(message.Entry.FinishedAt);
        foreach (Progress progress in message.Segment.Consumers)
        {
            Job job = new(progress, message.Index);
            if (job.Mark is { } mark)
                ids.Observe(Math.Max(mark.Rank, job.Id.Sequence));
            if (job.IsWaiting)
                LoadWaiting(job);
        }

        log.Add(message);
        if (!message.HasContent)
            _history.Add(LogHistory.ItemOf(message));
    }

    private void LoadWaiting(Job job)
    {
        long now = context.Now;
        if (job.Mark is not { Extension: > 0 } && MessageTimes.ExtensionOf(job.Id, job.EnqueuedAt, now) is > 0 and var extension)
        {
            job.Edit().Extension = extension;
            context.Journal.Save(job.Segment);
        }

        log.Expiry.Load(job);
        if (job is { IsScheduled: false, IsOpenPart: false })
            backlog.Load(job);
    }

    // The messages of a former key cannot be sent. They are kept, in case that key returns.
    private void KeepForeign(LogSegment segment)
    {
        long finishedAt = 0;
        foreach (int index in Bits.In(segment.Present))
            finishedAt = Math.Max(finishedAt, segment[index].FinishedAt);
        foreach (int index in Bits.In(segment.Needed))
            context.WarnOfFormerKey(segment[index].Id, segment.From);
        long row = segment.Row;
        if (segment.Needed == 0)
            context.Deadlines.Add(finishedAt + DurableId.Retention, () => context.Journal.Delete(row, hasBody: true));
    }
}
