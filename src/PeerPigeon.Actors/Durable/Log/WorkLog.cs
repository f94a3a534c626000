using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Takes this peer's work and events from their first commit to their outcomes, and keeps the counts and orders in step.</summary>
/// <remarks>Decision 0031 describes the log. Only this class changes the state or the position of a <see cref="Job"/>.</remarks>
internal sealed class WorkLog
{
    private readonly QueueContext _context;
    private readonly OutgoingQuota _quota;
    private readonly MessageIds _ids;
    private List<(Consumer Consumer, long Key, JobPosition Position)> _endedKeys = [];

    public WorkLog(QueueContext context, OutgoingQuota quota, MessageIds ids, KeyArchive archive)
    {
        _context = context;
        _quota = quota;
        _ids = ids;
        Segments = new(context);
        Consumers = new(quota, Segments);
        Index = new(Segments, Consumers);
        Tails = new(context, Segments);
        History = new(context, this, archive);
        Expiry = new(context, this);
        Scheduled = new(context, this);
        quota.Sources.Add(new LogEviction(context, this).FindOldest);
    }

    /// <summary>Raised for a stored job that may be able to start now.</summary>
    public event Action<Job>? Entered;

    /// <summary>Raised for a due job before it finishes or is removed.</summary>
    public event Action<Job>? Leaving;

    /// <summary>
    /// Raised for a job that is no longer the first of its key, because a subscriber that was selected late has got an earlier one.
    /// </summary>
    public event Action<Consumer, JobPosition>? Overtaken;

    /// <summary>Raised when a job has a new outcome.</summary>
    public event Action<Job>? Finished;

    /// <summary>Raised for a consumer whose jobs no longer wait for a pause.</summary>
    public event Action<Consumer>? Resumed;

    public SegmentStore Segments { get; }

    public ConsumerTable Consumers { get; }

    public LogIndex Index { get; }

    public LogTails Tails { get; }

    public LogHistory History { get; }

    public LogExpiry Expiry { get; }

    public ScheduledJobs Scheduled { get; }

    /// <summary>The number of events that wait for the selection of further subscribers.</summary>
    public int OpenEvents => Consumers.Find(To.Subscribers)?.Counts.Waiting ?? 0;

    /// <summary>Whether no earlier job with its key is waiting.</summary>
    public bool IsFirstOfKey(Job job)
    {
        long key = job.OrderingKey;
        return key == 0 || Consumers.Of(job.Progress).Keys.FirstOf(key) == job.Position;
    }

    /// <summary>Counts a message that is in its segment with all of its jobs: a new one, or one of an earlier run.</summary>
    public void Add(LogMessage message)
    {
        Index.Count(message.Segment, message.Index, 1);
        CountContent(message, 1);
        foreach (Progress progress in message.Segment.Consumers)
        {
            if (new Job(progress, message.Index) is { Exists: true } job)
                Count(job, 1);
        }
    }

    /// <summary>Removes a message that the disk has refused, that was purged, or whose history has ended.</summary>
    public void Remove(LogMessage message)
    {
        bool hadContent = message.HasContent;
        Index.Count(message.Segment, message.Index, -1);
        CountContent(message, -1);
        foreach (Progress progress in message.Segment.Consumers)
        {
            if (new Job(progress, message.Index) is not { Exists: true } job)
                continue;
            Count(job, -1);
            if (job.IsListed)
                Consumers.Of(progress).Counts.KeepOutcome(job.State);
            progress.Remove(message.Index);
        }

        if (hadContent)
            Segments.Erase(message.Segment, message.Index);
        Segments.Remove(message.Segment, message.Index);
    }

    /// <summary>Changes a job and saves it. The change may also make or remove the job, or replace its entry.</summary>
    public void Change(Job job, Action<Job> change)
    {
        bool hadContent = BeginChange(job);
        change(job);
        EndChange(job, hadContent);
    }

    /// <summary>Gives an open event a further part.</summary>
    /// <param name="part">It does not exist yet.</param>
    /// <param name="open">The open part, whose place and lifetime it takes over.</param>
    public void AddPart(Job part, Job open)
    {
        Consumer consumer = Consumers.Of(part.Progress);
        JobPosition? first = part.OrderingKey is not 0 and var key ? consumer.Keys.FirstOf(key) : null;
        if (first is { } overtaken && open.Position < overtaken && consumer.Unfinished.Contains(overtaken))
            Overtaken?.Invoke(consumer, overtaken);
        Change(part, added =>
        {
            added.Progress.AddWaiting(added.Index, isScheduled: added.Entry.DueAt > _context.Now);
            if (open.Mark is not { } like)
                return;
            Mark mark = added.Edit();
            mark.Rank = like.Rank;
            mark.EnqueuedAt = like.EnqueuedAt;
            mark.Extension = Math.Max(open.Expires - added.Entry.Id.Expires, 0);
        });
        ReleaseWhenStored(part);
    }

    /// <summary>Holds a waiting job back until the next commit, and then lets it start.</summary>
    private void ReleaseWhenStored(Job job)
    {
        job.Progress.Unstored |= Bits.Of(job.Index);
        job.Segment.Pins++;
        _context.Journal.AfterCommit(() =>
        {
            job.Segment.Pins--;
            Release(job);
        });
    }

    /// <summary>Lets a job start, because it is on the disk.</summary>
    public void Release(Job job)
    {
        job.Progress.Unstored &= ~Bits.Of(job.Index);
        if (!job.IsWaiting)
            return;
        _context.Endpoints.ExpectReceipts();
        Expiry.Watch(job.Segment.Row, job.Expires);
        if (job.IsScheduled)
            Scheduled.Watch(Consumers.Of(job.Progress));
        else
            Entered?.Invoke(job);
    }

    /// <summary>Gives a job its outcome. Only a late success changes that again, or the discarding of a failed job.</summary>
    /// <param name="job">A listed job.</param>
    /// <param name="outcome">Without attempts, it keeps those that the job has.</param>
    /// <param name="now">The wall clock.</param>
    public void Finish(Job job, Outcome outcome, long now)
    {
        bool becomesHandled = outcome.State == QueueState.Handled && job.State != QueueState.Handled;
        bool isDiscarded = outcome.State == QueueState.Cancelled && job.IsFailed;
        if (!job.IsWaiting && !becomesHandled && !isDiscarded)
            return;
        bool hadContent = BeginChange(job);
        SetOutcome(job, outcome.Attempts > 0 ? outcome : outcome with { Attempts = job.Attempts }, now);
        EndChange(job, hadContent);
        if (!ReferenceEquals(outcome, DurableOutbox.DamagedOwnCopy))
            Record(job, outcome.State, keepUntil: now + DurableId.Retention);
        Finished?.Invoke(job);
    }

    /// <inheritdoc cref="Finish(Job, Outcome, long)" />
    public void Finish(Job job, Outcome outcome) => Finish(job, outcome, _context.Now);

    public void Expire(Job job) => Finish(job, MessageTimes.Expire(job.Outcome, age: _context.Now - job.EnqueuedAt));

    /// <summary>Withdraws a waiting job. That frees the deduplication key, once no other part is waiting.</summary>
    public void Cancel(Job job)
    {
        if (!job.IsWaiting)
            return;
        Finish(job, job.Outcome with { State = QueueState.Cancelled });
        if (LogMessage.Of(job) is { State: not QueueState.Waiting } message)
            FreeKey(message);
    }

    /// <summary>Makes a failed job wait again, behind the others and under a new id. The quota already counts it.</summary>
    /// <param name="job">A failed job.</param>
    /// <param name="lifetime">Its new lifetime; null for its former one.</param>
    /// <exception cref="MeshException">It is damaged, or the disk fails.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public void Retry(Job job, long? lifetime)
    {
        _context.RequireDisk();
        if (Segments.ReadContent(job.Segment, job.Index).IsEmpty)
            throw DurableOutbox.Damaged(job.MessageId);
        DurableId id = _ids.Next(job.To, lifetime ?? job.Lifetime, _context.Now);
        Consumers.Of(job.Progress).Counts.KeepOutcome(job.State);
        Change(job, failed => Reopen(failed, id, isScheduled: false));
        ReleaseWhenStored(job);
    }

    /// <summary>Within a change, makes a job wait under a new id as if it had just been enqueued.</summary>
    public void Reopen(Job job, DurableId id, bool isScheduled)
    {
        Progress progress = job.Progress;
        progress.SetMark(job.Index, new Mark
        {
            Outcome = new(QueueState.Waiting), RetryId = id, Rank = id.Sequence, EnqueuedAt = _context.Now, PartId = job.Mark?.PartId,
            OrderingKey = job.Segment.IsEvent ? job.Mark?.OrderingKey ?? 0 : 0,
        });
        progress.AddWaiting(job.Index, isScheduled);
        progress.Failed &= ~Bits.Of(job.Index);
        Tails.Close(job.Segment.Selection);
    }

    /// <summary>Lets a scheduled job join its queue, as if it had just been enqueued.</summary>
    public void MakeDue(Job job)
    {
        Change(job, due =>
        {
            due.Edit().Rank = _ids.NextSequence();
            due.Edit().EnqueuedAt = _context.Now;
            due.Progress.Scheduled &= ~Bits.Of(due.Index);
        });
        Tails.Close(job.Segment.Selection);
        Entered?.Invoke(job);
    }

    /// <summary>Deletes a failed job for the application. That frees the deduplication key with the last of the content.</summary>
    public void Purge(Job job)
    {
        Consumers.Of(job.Progress).Counts.KeepOutcome(job.State);
        Change(job, static failed =>
        {
            failed.Progress.Failed &= ~Bits.Of(failed.Index);
            failed.Progress.Unlisted |= Bits.Of(failed.Index);
        });
        if (LogMessage.Of(job) is not { HasContent: false } message)
            return;
        FreeKey(message);
        if (!message.Listed.Any())
            Remove(message);
    }

    /// <summary>Takes the room of a failed job, which stays listed.</summary>
    public void Evict(Job job)
    {
        Change(job, static failed => failed.Progress.Failed &= ~Bits.Of(failed.Index));
        Consumers.Of(job.Progress).Counts.Evicted++;
    }

    /// <summary>Removes the open part of an event whose subscribers have all been selected.</summary>
    public void Close(Job open)
    {
        Change(open, static part => part.Progress.Remove(part.Index));
        Consumers.Open.Counts.KeepOutcome(QueueState.Handled);
        RecordEvent(LogMessage.Of(open), keepUntil: _context.Now + DurableId.Retention);
        Finished?.Invoke(open);
    }

    /// <summary>Keeps the jobs of a consumer from being assigned until the result is called.</summary>
    public Action Pause(Consumer consumer)
    {
        consumer.Pauses++;
        return () =>
        {
            consumer.Pauses--;
            if (consumer.Pauses == 0)
                Resumed?.Invoke(consumer);
        };
    }

    private static void SetOutcome(Job job, Outcome outcome, long now)
    {
        Progress progress = job.Progress;
        ulong bit = Bits.Of(job.Index);
        if (job.Mark is not null || outcome != Job.HandledAtOnce)
        {
            job.Edit().Outcome = outcome;
            job.Edit().FinishedAt = now;
        }

        job.Entry.FinishedAt = now;
        progress.Waiting &= ~bit;
        progress.Scheduled &= ~bit;
        progress.Failed = outcome.State is QueueState.Handled or QueueState.Cancelled ? progress.Failed & ~bit : progress.Failed | bit;
    }

    /// <returns>Whether the message had content.</returns>
    private bool BeginChange(Job job)
    {
        var message = LogMessage.Of(job);
        CountContent(message, -1);
        if (job.Exists)
            Count(job, -1);
        return message.HasContent;
    }

    private void EndChange(Job job, bool hadContent)
    {
        var message = LogMessage.Of(job);
        CountContent(message, 1);
        if (job.Exists)
            Count(job, 1);
        Segments.Save(job.Segment);
        if (!hadContent || message.HasContent)
            return;
        message.Entry.FinishedAt = Math.Max(message.Entry.FinishedAt, message.Entry.EnqueuedAt);
        Segments.Erase(job.Segment, job.Index);
        History.Add(message);
    }

    // The content of an event counts once, from its first user to its last.
    private void CountContent(LogMessage message, int sign)
    {
        if (message.Segment.IsEvent && message.HasContent)
            Consumers.Open.Meter.Count(sign * message.Entry.Size, message.Segment.IsPinned(message.Index));
    }

    private void Count(Job job, int sign)
    {
        Index.CountIds(job, sign);
        if (!job.IsListed)
            return;
        Consumer consumer = Consumers.Of(job.Progress);
        consumer.Counts.Count(job.State, sign);
        if (!job.HasContent)
            return;
        consumer.Meter.Count(sign * job.Size, isPinned: !job.IsEvictable);
        _quota.Memory.Count(sign);
        if (job.IsFailed)
        {
            consumer.Counts.Failed += sign;
            return;
        }

        consumer.Counts.Bytes += sign * (job.Size + (job.Segment.IsEvent ? job.Entry.Size : 0));
        if (sign > 0)
            AddToOrder(consumer, job);
        else
            RemoveFromOrder(consumer, job);
    }

    private static void AddToOrder(Consumer consumer, Job job)
    {
        if (job.IsScheduled)
        {
            consumer.Scheduled.Add(job.At(job.Entry.DueAt));
            consumer.Counts.Scheduled++;
            return;
        }

        JobPosition position = job.Position;
        consumer.Unfinished.Add(position);
        if (job.IsOpenPart)
            return;
        if (job.IsStrict)
            consumer.Strict.Add(position);
        if (job.OrderingKey is not 0 and var key)
            consumer.Keys.Add(key, position);
    }

    private void RemoveFromOrder(Consumer consumer, Job job)
    {
        if (job.IsScheduled)
        {
            consumer.Scheduled.Remove(job.At(job.Entry.DueAt));
            consumer.Counts.Scheduled--;
            return;
        }

        JobPosition position = job.Position;
        consumer.Unfinished.Remove(position);
        if (job.IsOpenPart)
            return;
        Leaving?.Invoke(job);

        // After a crash, a job whose outcome was not stored would run again behind its successor.
        if (consumer.Strict.Remove(position) || (consumer.Strict.Count > 0 && consumer.Strict.First == consumer.Unfinished.First))
            AfterOutcome(Pause(consumer));
        if (job.OrderingKey is not (not 0 and var key))
            return;
        _endedKeys.Add((consumer, key, position));
        if (_endedKeys.Count == 1)
            _context.Clock.Next(AdvanceKeysWhenStored);
    }

    // The caller is in the middle of the change, and has not saved it yet.
    private void AfterOutcome(Action then) => _context.Clock.Next(() => _context.Journal.AfterCommit(then));

    private void AdvanceKeysWhenStored()
    {
        List<(Consumer Consumer, long Key, JobPosition Position)> ended = _endedKeys;
        _endedKeys = [];
        _context.Journal.AfterCommit(() => ended.ForEach(one => Advance(one.Consumer, one.Key, one.Position)));
    }

    private void Advance(Consumer consumer, long key, JobPosition ended)
    {
        bool wasFirst = consumer.Keys.FirstOf(key) == ended;
        consumer.Keys.Remove(key, ended);
        if (wasFirst && consumer.Keys.FirstOf(key) is { } next && consumer.Unfinished.Contains(next))
            Entered?.Invoke(Consumers.JobAt(consumer, next));
    }

    private void FreeKey(LogMessage message)
    {
        Index.CountKey(message.Segment, message.Index, -1);
        message.Entry.KeyHash = 0;
        Segments.Save(message.Segment);
    }

    private void Record(Job job, QueueState state, long keepUntil)
    {
        _context.Ledger.Set(OutcomeLedger.Own, addressee: default, job.Origin, state, keepUntil);
        if (job.Mark?.RetryId is not null)
            _context.Ledger.Set(OutcomeLedger.Own, addressee: default, job.MessageId.Origin, state, keepUntil);
        if (job.Segment.IsEvent)
            RecordEvent(LogMessage.Of(job), keepUntil);
    }

    private void RecordEvent(LogMessage whole, long keepUntil)
    {
        if (whole.State is not QueueState.Waiting and var state)
            _context.Ledger.Set(OutcomeLedger.Own, addressee: default, whole.Entry.Id.Origin, state, keepUntil);
    }
}
