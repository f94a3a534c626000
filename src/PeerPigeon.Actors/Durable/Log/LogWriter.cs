using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Deduplicates and encodes the work and the events of a call, and then appends them to the log.</summary>
internal sealed class LogWriter(QueueContext context, WorkLog log, DurableOutbox outbox, EventSelection events)
{
    private static readonly string EventAddressee = $"\n{To.Subscribers.Label}";

    private readonly Dictionary<UInt128, PlannedJob> _byKey = [];      // in the call that is being planned

    /// <summary>Plans a message as if those before it in its call were enqueued, but changes nothing.</summary>
    /// <exception cref="MeshException">There is no room for its key.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public PlannedJob Plan(Enqueue request, long dueAt)
    {
        bool isEvent = request.To.IsForSubscribers;
        if (isEvent)
            events.OnPublishing();
        if (request.Options.DeduplicationKey is null)
            return PlanNew(request, dueAt, keyHash: 0, earlier: null);
        UInt128 keyHash = DurableOutbox.HashOf(isEvent ? EventAddressee : request.To.Label, request);
        if (_byKey.TryGetValue(keyHash, out PlannedJob? first))
            return DuplicateOf(request, first.Id, first.ExpiresAt);
        PlannedJob planned = isEvent ? PlanEvent(request, dueAt, keyHash) : PlanWork(request, dueAt, keyHash);
        _byKey[keyHash] = planned;
        return planned;
    }

    /// <inheritdoc cref="FindEvent" />
    public DurableId? Find(FindEvent query) => FindByKey(DurableOutbox.HashOf(EventAddressee, query.Topic, query.Key))?.Entry.Id;

    public void EndPlanning() => _byKey.Clear();

    /// <summary>Sends the rejected and expired parts of a repeated event again. They keep their content, which the other parts share.</summary>
    /// <returns>Whether it has any.</returns>
    /// <exception cref="MeshException">The content is damaged, or the disk fails.</exception>
    public bool ReviveParts(PlannedJob repeated)
    {
        if (repeated is not { IsDuplicate: true, To.IsForSubscribers: true } || log.Index.FindMessage(repeated.Id) is not { } whole)
            return false;
        Job[] failed = [.. whole.Jobs.Where(part => part is { IsFailed: true, Outcome.CanBeRevived: true })];
        foreach (Job part in failed)
            log.Retry(part, repeated.Request.Lifetime);
        return failed.Length > 0;
    }

    /// <summary>Keeps later events out of the segment of a call that has also revived parts, because its place is ahead of theirs.</summary>
    public void EndEventSegment() => log.Tails.Close(To.Subscribers);

    /// <summary>Adds a planned message to the open commit. <see cref="OnStored"/> or <see cref="OnRefused"/> follows.</summary>
    public void Store(PlannedJob planned, Action<string> onRefused)
    {
        planned.Message = planned.Replaced is { } replaced ? Replace(planned, replaced) : Append(planned);
        planned.Message.Segment.Pins++;
        log.Segments.SaveWithBody(planned.Message.Segment, planned.Entry.Size, onRefused);
    }

    public void OnStored(PlannedJob planned)
    {
        (LogSegment segment, int index) = planned.Message;
        segment.Pins--;
        foreach (Progress progress in segment.Consumers)
        {
            if (Bits.Has(progress.Unstored, index))
                log.Release(new Job(progress, index));
        }

        if (planned.RevivesRecord)
            outbox.Table.DeleteRecord(planned.Id);
    }

    /// <summary>Undoes <see cref="Store"/>. The journal has dropped the segment's other changes with it, so they are saved again.</summary>
    public void OnRefused(PlannedJob planned)
    {
        LogMessage message = planned.Message;
        message.Segment.Pins--;
        log.Tails.Close(planned.To);
        if (planned.UndoRevival is { } undo)
            undo();
        else if (message.Exists)
            log.Remove(message);
        if (message.Segment.Present != 0)
            log.Segments.SaveWithBody(message.Segment);
    }

    /// <summary>Whether the earlier message that a duplicate stands for has survived a failed commit.</summary>
    public bool IsStillEnqueued(PlannedJob duplicate) => log.Index.FindMessage(duplicate.Id) is { } found
        ? found.Segment.IsEvent || !found.Work.Outcome.CanBeRevived
        : outbox.FindRecord(duplicate.Id) is not null;

    private static PlannedJob DuplicateOf(Enqueue request, DurableId id, DateTimeOffset expiresAt) =>
        new(request, id, expiresAt) { IsDuplicate = true };

    private LogMessage? FindByKey(UInt128 hash)
    {
        LogMessage? latest = null;
        foreach (LogMessage message in log.Index.WithKey(hash))
        {
            if (message.HasContent)
                return message;
            if (context.Now < context.KeyEndOf(message.Entry.FinishedAt) && !(latest?.Entry.FinishedAt > message.Entry.FinishedAt))
                latest = message;
        }

        return latest;
    }

    // An event that has failed, and whose content was evicted, can only be published again.
    private PlannedJob PlanEvent(Enqueue request, long dueAt, UInt128 keyHash)
    {
        DurableId? earlier = FindByKey(keyHash) is { } whole
            ? (whole is { HasContent: false, State: QueueState.Rejected or QueueState.Expired } ? null : whole.Entry.Id)
            : (outbox.Table.FindFanOutByKey(keyHash) is { State: not (QueueState.Rejected or QueueState.Expired) } record ? record.Id : null);
        return earlier is null ? PlanNew(request, dueAt, keyHash, earlier: null) : DuplicateOf(request, earlier, earlier.ExpiresAt);
    }

    private PlannedJob PlanWork(Enqueue request, long dueAt, UInt128 keyHash)
    {
        if (FindByKey(keyHash) is { Work: var job })
            return job.Outcome.CanBeRevived ? PlanRevival(request, dueAt, job) : DuplicateOf(request, job.Entry.Id, job.ExpiresAt);
        if (outbox.Table.FindByKey(keyHash) is not { } record)
            return PlanNew(request, dueAt, keyHash, earlier: null);
        if (!record.CanBeRevived)
            return DuplicateOf(request, record.MessageId, record.ExpiresAt);
        PlannedJob planned = PlanNew(request, dueAt, keyHash, (record.MessageId, Math.Min(record.EnqueuedAt, record.MessageId.Sequence)));
        planned.RevivesRecord = true;
        return planned;
    }

    private PlannedJob PlanRevival(Enqueue request, long dueAt, Job failed)
    {
        log.Segments.ReadBody(failed.Segment);
        PlannedJob planned = PlanNew(request, dueAt, failed.Entry.KeyHash, (failed.Entry.Id, failed.Entry.EnqueuedAt));
        planned.Replaced = failed;
        planned.Growth -= failed.HasContent ? failed.Size : 0;
        planned.PinnedGrowth -= failed is { HasContent: true, IsEvictable: false } ? failed.Size : 0;
        return planned;
    }

    private PlannedJob PlanNew(Enqueue request, long dueAt, UInt128 keyHash, (DurableId Id, long EnqueuedAt)? earlier)
    {
        if (earlier is null)
            outbox.Table.Archive.RequireRoom(keyHash);
        long now = context.Now;
        DurableId id = outbox.Ids.Next(request.To, request.Lifetime, now);
        MessageContent content = outbox.ContentOf(earlier?.Id ?? id, request, dueAt, isInLog: true);
        ReadOnlyMemory<byte> encoded = content.Encode(context).ToArray();
        LogEntry entry = new(content.MessageId, request.Payload.Topic)
        {
            Content = encoded, Size = encoded.Length + QueueQuota.Overhead, EnqueuedAt = earlier?.EnqueuedAt ?? CreationTimeOf(request, now),
            KeyHash = keyHash, OrderingKey = Scheduling.HashOf(request.To, request.Options.OrderingKey), DueAt = dueAt,
            MaxAttempts = content.MaxAttempts, WorkTimeout = request.Options.TimeLimit, Terms = content.Terms,
        };
        PlannedJob planned = new(request, entry.Id, id.ExpiresAt)
        {
            Entry = entry, TravelId = id, Growth = entry.Size, Count = 1, IsRevival = earlier is not null,
        };
        if (request.To.IsForSubscribers)
        {
            planned.Parts = request.Options.OnlyFor is { } subscriber ? [subscriber] : events.Select(entry.Topic);
            planned.Count = planned.Parts.Length;
            planned.Growth += planned.Count * QueueQuota.Overhead;
        }

        planned.PinnedGrowth = planned.Growth;
        return planned;
    }

    // Each deployment enqueues the rows of an outbox again, which must not hide how long a subscriber has been gone.
    private static long CreationTimeOf(Enqueue request, long now) =>
        request is { To.IsForSubscribers: true, Options.CreatedAt: { } saved } ? Math.Clamp(saved.ToUnixTimeMilliseconds(), 0, now) : now;

    private LogMessage Append(PlannedJob planned)
    {
        LogSegment segment = log.Tails.Choose(planned.To, planned.TravelId, planned.Entry);
        LogMessage message = new(segment, segment.Add(planned.Entry));
        if (segment.IsEvent)
            AddParts(message, planned);
        else
            AddWaiting(segment.GetConsumer(planned.To), message);
        if (planned.IsRevival)
            log.Reopen(message.Work, planned.TravelId, isScheduled: planned.Entry.DueAt > 0);
        log.Add(message);
        return message;
    }

    private static void AddParts(LogMessage whole, PlannedJob planned)
    {
        foreach (To subscriber in planned.Parts)
            AddWaiting(whole.Segment.GetConsumer(subscriber), whole);
    }

    private static void AddWaiting(Progress progress, LogMessage message)
    {
        // The subscribers of a scheduled event are selected at once.
        progress.AddWaiting(message.Index, isScheduled: message.Entry.DueAt > 0 && !progress.IsOpen);
        progress.Unstored |= Bits.Of(message.Index);
    }

    private LogMessage Replace(PlannedJob planned, Job failed)
    {
        (Progress progress, int index) = failed;
        LogEntry entry = failed.Entry;
        Mark? mark = failed.Mark;
        bool hadContent = failed.HasContent;
        log.Consumers.Of(progress).Counts.KeepOutcome(failed.State);
        log.Change(failed, job =>
        {
            job.Segment.Replace(index, planned.Entry);
            log.Reopen(job, planned.TravelId, isScheduled: planned.Entry.DueAt > 0);
            progress.Unstored |= Bits.Of(index);
        });
        planned.UndoRevival = () => log.Change(failed, Restore);
        return LogMessage.Of(failed);

        void Restore(Job job)
        {
            job.Segment.Replace(index, entry);
            progress.Remove(index);
            progress.Members |= Bits.Of(index);
            progress.Failed |= hadContent ? Bits.Of(index) : 0;
            progress.SetMark(index, mark);
        }
    }
}

/// <summary>Work or an event, as the <see cref="LogWriter"/> has planned it.</summary>
/// <param name="request">What the application has asked for.</param>
/// <param name="id">The id that applications see.</param>
/// <param name="expiresAt">Its expiry.</param>
internal sealed class PlannedJob(Enqueue request, DurableId id, DateTimeOffset expiresAt) : PlannedMessage(request, request.To)
{
    public override DurableId Id => id;

    public DateTimeOffset ExpiresAt => expiresAt;

    /// <summary>A duplicate has none.</summary>
    public LogEntry Entry { get; init; } = null!;

    /// <summary>It differs from the <see cref="Id"/> in a revival.</summary>
    public DurableId TravelId { get; init; } = null!;

    /// <summary>The consumers of an event.</summary>
    public ImmutableArray<To> Parts { get; set; } = [];

    /// <summary>The failed job that it revives, if that is still in the log.</summary>
    public Job? Replaced { get; set; }

    /// <summary>Whether it revives work of which only the record in the archive is left.</summary>
    public bool RevivesRecord { get; set; }

    /// <summary>Where it is, from its addition to the log until its commit.</summary>
    public LogMessage Message { get; set; }

    public override EnqueuedMessage Describe() => new(id.ToString(), default, expiresAt) { IsDuplicate = IsDuplicate };
}
