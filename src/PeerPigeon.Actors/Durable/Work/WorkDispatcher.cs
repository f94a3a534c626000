using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Chooses a worker for each of this peer's jobs, and takes the workers' outcomes.</summary>
internal sealed class WorkDispatcher
{
    // While a fast worker is busy with a burst, further jobs wait for more, so that they share a packet, a report and a wake-up.
    private const int GatheredJobs = 256, MinBurst = 8;
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(5);

    private readonly QueueContext _context;
    private readonly ReceiptWatchers _watchers;
    private readonly WorkLog _log;
    private readonly Receivers _receivers;
    private readonly WorkerDirectory _workers;
    private bool _hasPatterns;

    public WorkDispatcher(QueueContext context, WorkLog log, Receivers receivers, HeldItems held, ReceiptWatchers watchers)
    {
        _context = context;
        _watchers = watchers;
        _log = log;
        _receivers = receivers;
        _workers = new(context, receivers);
        Backlog = new(context, log, Dispatch);
        Warnings = new(context, receivers, Backlog);
        Assignments = new(context, log, Backlog, _workers, Warnings, held);
        Backlog.Sharing += OnSharing;
        Backlog.Interrupted += Assignments.Suspend;
        log.Entered += OnEntered;
        log.Leaving += OnLeaving;
        log.Finished += Warnings.OnFinished;
        log.Finished += Assignments.OnFinished;
        receivers.Changed += OnWorkersChanged;
        context.Members.Changed += OnWorkersChanged;
        context.Members.PresenceChanged += Assignments.Retire;
    }

    /// <inheritdoc cref="WorkerDirectory.Matched" />
    public event Action<WorkQueue>? Matched { add => _workers.Matched += value; remove => _workers.Matched -= value; }

    public WorkBacklog Backlog { get; }

    public WorkAssignments Assignments { get; }

    public WorkWarnings Warnings { get; }

    public void OnActivity(PeerId member) => _workers.Find(member)?.OnActivity(_context.Clock.Now);

    public void OnWorkersChanged()
    {
        _hasPatterns = false;
        if (Backlog.HasSharedQueues)
            AddPatterns();
        foreach (WorkQueue queue in Backlog.Queues)
            queue.Candidates = null;
        Backlog.Wake(Backlog.Queues);
        if (Backlog.Queues.Any(queue => queue.Refusal is not null))
            _receivers.OnBlocksChanged();
    }

    /// <summary>Takes a worker's report. The session has proved its author.</summary>
    public void OnReport(PeerId member, QueuePacket.WorkReport report, QueueSessions.Channel? channel)
    {
        Worker? worker = _workers.Find(member);
        worker?.HasAnswered = true;
        if (report.Status == WorkStatus.Finished)
        {
            OnOutcomes(member, report, channel);
            return;
        }

        long now = _context.Steady;
        using QueueJournal.Deferral _ = _context.Journal.Defer(report.Receiver.Prefetch > 0);
        foreach (DurableId id in report.Ids)
        {
            if (Assignments.Find(id.Origin) is { } assignment && assignment.Worker == worker)
                Assignments.OnReport(assignment, report, now);
        }
    }

    /// <summary>Takes a stored receipt.</summary>
    /// <param name="receipt">Has the id under which the job has travelled.</param>
    /// <param name="messageId">The id that its handler has seen.</param>
    /// <param name="outcome">Its outcome.</param>
    /// <returns>False unless it is that of a listed job.</returns>
    public bool TryTakeReceipt(ItemKey receipt, DurableId messageId, Outcome outcome)
    {
        if ((_log.Index.FindJob(receipt.Id) ?? _log.Index.FindJob(messageId)) is not { } job)
            return false;
        OnOutcome(job, receipt.From, isCurrent: job.Id == receipt.Id, outcome, _context.Now);
        return true;
    }

    // A suspended job returns to its worker, and a failed one goes to another worker if possible.
    private static bool Suits(Job job, Worker worker, WorkQueue queue, List<WorkerSlots> available)
    {
        if (job.Worker is not { } last)
            return true;
        if (job.Mark is { IsSuspended: true } && available.Exists(slots => slots.Worker.Id == last))
            return last == worker.Id;
        return last != worker.Id || !available.Exists(other => other.Worker != worker && queue.IsAlternative(other.Worker, job));
    }

    // The outcomes of a busy worker share a commit with those that follow.
    private void OnOutcomes(PeerId member, QueuePacket.WorkReport report, QueueSessions.Channel? channel)
    {
        bool mayCount = !_context.IsBlocked(member) && _context.MayCarry(new ItemKey(member, _context.Self, report.Ids[0], ItemKind.Receipt));
        if (!mayCount || _context.Journal.Fault is not null)
            return;
        Outcome outcome = report.Outcome switch
        {
            { State: QueueState.Waiting or QueueState.Expired } odd => odd with { State = QueueState.Rejected },
            var usual => usual == Job.HandledAtOnce ? Job.HandledAtOnce : usual,
        };
        long now = _context.Now;
        using QueueJournal.Deferral _ = _context.Journal.Defer(report.Receiver.Prefetch > 0);
        foreach (DurableId id in report.Ids)
        {
            if (Assignments.Find(id.Origin) is { } assignment)
            {
                if (assignment.Worker.Id == member)
                    assignment.Slots.Apply(report.Receiver);
                OnOutcome(assignment.Job, member, isCurrent: true, outcome, now);
            }
            else if (_log.Index.FindJob(id) is { } job)
            {
                OnOutcome(job, member, isCurrent: job.Id == id, outcome, now);
            }
        }

        if (report.Number > 0)
            _context.Journal.AfterCommit(() => _context.Send(member, new QueuePacket.WorkConfirmed(report.Number), channel));
    }

    /// <param name="job">A listed job.</param>
    /// <param name="worker">The member that has run it.</param>
    /// <param name="isCurrent">False if it has been retried since.</param>
    /// <param name="outcome">Its outcome there.</param>
    /// <param name="now">The wall clock.</param>
    private void OnOutcome(Job job, PeerId worker, bool isCurrent, Outcome outcome, long now)
    {
        if (job.IsOpenPart || job.State == QueueState.Handled || (!isCurrent && outcome.State != QueueState.Handled))
            return;
        Assignment? assignment = job.IsWaiting ? Assignments.Find(job.Origin) : null;
        if (outcome is { State: QueueState.Rejected, Cause: RejectionCause.Content } && job.IsWaiting)
        {
            PassOn(job, assignment, worker, outcome);
            return;
        }

        assignment?.Queue.OnProgress(assignment.Worker);
        if (assignment?.Worker.Id != worker)
            SetWorker(job, worker);
        _log.Finish(job, outcome, now);
    }

    // Without a mark, having a worker is what counts the first attempt.
    private static void SetWorker(Job job, PeerId worker)
    {
        if (job.Worker is null)
            job.Edit();
        job.Progress.SetWorker(job.Index, worker);
    }

    // A job that a worker cannot deserialize is rejected only when no other worker is left.
    private void PassOn(Job job, Assignment? assignment, PeerId member, Outcome outcome)
    {
        if (assignment?.Worker.Id == member)
            Assignments.OnUnreadable(assignment, outcome.Reason);
        else if (job.Worker == member)
            job.Mark?.IsSuspended = false;
        if ((Backlog.FindQueue(job) ?? assignment?.Queue) is not { } queue)
            return;
        queue.Unreadable.TryAdd(job.Position, (outcome, []));
        if (_workers.Find(member) is { } worker)
            queue.Unreadable[job.Position].Workers.Add((worker, worker.Version));
        Backlog.Wake(queue);
    }

    private void OnEntered(Job job)
    {
        if (job.Worker is null || Assignments.Find(job.Origin) is null)
            Backlog.Place(job);
    }

    private void OnLeaving(Job job)
    {
        if (!Assignments.TryEnd(job))
            Backlog.Remove(job);
    }

    private void OnSharing(Job job)
    {
        _workers.Follow(job.To, job.Topic);
        if (!_hasPatterns)
            AddPatterns();
    }

    private void AddPatterns()
    {
        _hasPatterns = true;
        Backlog.AddPatterns(_workers.FindPatterns());
    }

    private void Dispatch(WorkQueue queue)
    {
        DispatchTime time = new(_context);
        RejectUnreadable(queue);
        if (TryGather(queue, time.Now))
            return;
        if (queue is { HasReady: true, IsOutdated: false })
            AssignReady(queue, time);

        // This queue may have been woken for a slot that it has not used.
        foreach (WorkerSlots slots in queue.Candidates ?? [])
            Backlog.Wake(slots.TakeWaiting());
        if (!queue.HasReady)
            return;
        List<WorkerSlots> candidates = _workers.CandidatesOf(queue);
        candidates.ForEach(slots => slots.Await(queue));
        IEnumerable<MonotonicTime> wakeTimes = candidates.SelectMany(slots => queue.WakeTimesOf(slots.Worker).Append(slots.RetriesYieldUntil));
        if (wakeTimes.Min(at => at > time.Now ? at : (MonotonicTime?)null) is { } next)
            Backlog.WakeAfter(queue, next - time.Now);
    }

    /// <returns>Whether the ready jobs wait for more.</returns>
    private bool TryGather(WorkQueue queue, MonotonicTime now)
    {
        if (queue.GatheringUntil is { } until)
        {
            if (now < until && MayGather(queue))
                return true;
            queue.GatheringUntil = null;
            return false;
        }

        bool followsClosely = now - queue.AssignedAt < GatherTime && (queue.Assigned > 0 || queue.Ready >= MinBurst);
        if (!followsClosely || !MayGather(queue))
            return false;
        queue.GatheringUntil = now + GatherTime;

        // The timer of a wait that has ended early serves the next one too.
        if (!_context.Clock.IsRunning((queue, nameof(GatherTime))))
            _context.Clock.Once((queue, nameof(GatherTime)), GatherTime, () => EndGathering(queue));
        return true;
    }

    private void EndGathering(WorkQueue queue)
    {
        if (queue.GatheringUntil is null)
            return;
        queue.GatheringUntil = MonotonicTime.MinValue;
        Backlog.Wake(queue);
    }

    // A caller that awaits a receipt, and the successors of an ordered job, would be slowed down by each wait.
    private bool MayGather(WorkQueue queue) => queue is { Ready: > 0 and < GatheredJobs, Candidates: [_, ..] candidates }
        && candidates.TrueForAll(static slots => slots.Prefetch > 0) && !_watchers.HasWaiters
        && queue.FirstReady is { IsOrdered: false, Entry.Size: < BurstGathering.LargeBytes / MinBurst };

    private void RejectUnreadable(WorkQueue queue)
    {
        if (queue.Unreadable.Count == 0 || Backlog.IsSettling || _workers.CandidatesOf(queue) is not [_, ..] candidates)
            return;
        foreach ((JobPosition position, (Outcome outcome, _)) in queue.Unreadable.ToArray())
        {
            if (!candidates.TrueForAll(slots => queue.IsUnreadable(position, slots.Worker) || queue.IsRefusedBy(slots.Worker)))
                continue;
            Job job = _log.Consumers.JobAt(queue.Consumer, position);
            if (Assignments.Find(job.Origin) is not null)
                continue;

            // Its successors would overtake a rejected job, so an ordered one waits for a worker that can read it.
            if (job.IsOrdered)
                _receivers.OnBlocksChanged();
            else
                _log.Finish(job, outcome);
        }
    }

    private void AssignReady(WorkQueue queue, DispatchTime time)
    {
        List<WorkerSlots> available = _workers.CandidatesOf(queue).FindAll(slots => queue.AvailableAt(slots.Worker) <= time.Now);
        Func<Job, Worker, bool> suits = (job, worker) => Suits(job, worker, queue, available);

        // A restart of this peer costs no attempt, so an assignment is not worth a commit of its own.
        using QueueJournal.Deferral _ = _context.Journal.Defer(available.Exists(slots => slots.Prefetch > 0));
        try
        {
            while (queue is { HasReady: true, Consumer.Pauses: 0 } && ChooseNext(queue, available, time.Now, suits) is var (job, slots))
                Assignments.Assign(queue, job, slots, time);
        }
        finally
        {
            Assignments.Runs.Flush();
        }
    }

    private static (Job, WorkerSlots)? ChooseNext(WorkQueue queue, List<WorkerSlots> available, MonotonicTime now, Func<Job, Worker, bool> suits)
    {
        (Job, WorkerSlots Slots)? chosen = null;
        foreach (WorkerSlots slots in available)
        {
            if (!slots.HasRoom || !slots.IsLessLoadedThan(chosen?.Slots) || queue.NextFor(slots, now, suits) is not { } job)
                continue;

            // No later job passes one that needs a slot of its own, or it would never get one.
            if (!slots.IsFull || (!slots.IsPrefetchPaused && WorkerLosses.MayPrefetch(job, slots.MaxAttempts)))
                chosen = (job, slots);
            else
                slots.AwaitFreeSlot(queue);
        }

        return chosen;
    }
}
