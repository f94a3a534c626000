using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Follows the jobs that workers have been given, and takes them back when one fails, vanishes or exceeds a time limit.</summary>
internal sealed class WorkAssignments(
    QueueContext context, WorkLog log, WorkBacklog backlog, WorkerDirectory workers, WorkWarnings warnings, HeldItems held)
{
    // A worker that is away for longer has finished the work or lost it.
    private const long CancellationLifetime = TimeSpan.MillisecondsPerDay;

    private static readonly TimeSpan RestartGrace = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Dot, Assignment> _assigned = [];
    private readonly Dictionary<Dot, HashSet<PeerIdentity>> _overdue = [];      // the workers that may still be running a job

    public RunSender Runs { get; } = new(context);

    private MonotonicTime Now => context.Clock.Now;

    public Assignment? Find(Dot origin) => _assigned.GetValueOrDefault(origin);

    /// <summary>Gives a ready job to a worker. The caller flushes the <see cref="Runs"/>.</summary>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public void Assign(WorkQueue queue, Job job, WorkerSlots slots, DispatchTime time)
    {
        ReadOnlyMemory<byte> content = log.Segments.ReadContent(job.Segment, job.Index);
        if (content.IsEmpty || RetryPolicy.IsExhausted(job.Attempts, job.MaxAttempts))
        {
            log.Finish(job, content.IsEmpty ? DurableOutbox.DamagedOwnCopy : job.Outcome with { State = QueueState.Dead });
            return;
        }

        queue.RemoveReady(job);
        long timeLeft = time.LeftUntil(job.Expires);
        if (timeLeft <= 0)
        {
            Postpone(job, queue, WorkRunner.MaxWait);      // it does not expire if the clock is corrected in time
            return;
        }

        Assignment assignment = new(job, queue, slots, time.Now);
        Begin(assignment);
        Runs.Add(assignment, content, timeLeft);
    }

    /// <summary>Takes a report about a job that has no outcome.</summary>
    /// <param name="assignment">That of the reporting worker.</param>
    /// <param name="report">The report.</param>
    /// <param name="now">The <see cref="QueueContext.Steady"/> time.</param>
    public void OnReport(Assignment assignment, QueuePacket.WorkReport report, long now)
    {
        if (assignment.Attempt != report.Outcome.Attempts)
            return;
        switch (report.Status)
        {
            case WorkStatus.Queued when !assignment.HasArrived:
                OnArrived(assignment, report.Receiver);
                SetTimer(assignment, now + (2 * (long)WorkRunner.MaxWait.TotalMilliseconds));
                break;
            case WorkStatus.Started when !assignment.HasStarted:
                OnArrived(assignment, report.Receiver);
                assignment.HasStarted = true;
                SetTimer(assignment, now + (long)RunTimeOf(assignment.Job).TotalMilliseconds);
                break;
            case WorkStatus.Busy:
                assignment.Slots.Apply(report.Receiver);
                Decline(assignment, report.RetryAfter > TimeSpan.Zero ? report.RetryAfter : WorkRunner.MaxWait / 4);
                break;
            case WorkStatus.Declined:
                WorkQueue declined = backlog.Separate(assignment.Job, assignment.Queue);
                if (report.Outcome.Reason.Length > 0)
                    declined.Refusal = (assignment.Worker, report.Outcome.Reason);
                Decline(assignment, queue: declined);
                break;
            case WorkStatus.Failed:
                OnArrived(assignment, report.Receiver);
                Fail(assignment, report.Outcome.Reason, report.RetryAfter);
                break;
        }
    }

    /// <summary>A worker could not deserialize its job. No handler has seen it, so the attempt does not count.</summary>
    public void OnUnreadable(Assignment assignment, string reason)
    {
        Release(assignment);
        Note(assignment.Job, assignment.Attempt - 1, reason);
        backlog.Place(assignment.Job);
    }

    /// <summary>Ends the assignment of a job that is about to finish.</summary>
    /// <returns>False if it has none.</returns>
    public bool TryEnd(Job job)
    {
        if (Find(job.Origin) is not { } assignment)
            return false;
        assignment.Queue.Unreadable.Remove(job.Position);
        Release(assignment);
        return true;
    }

    public void OnFinished(Job job)
    {
        HashSet<PeerIdentity>? overdue = null;
        if (_overdue.Count > 0)
            _overdue.Remove(job.Origin, out overdue);
        if (job is not { Mark.Outcome.State: QueueState.Cancelled, Worker: { } last })
            return;
        foreach (PeerIdentity worker in (overdue ?? []).Append(last).Distinct())
            Recall(job, worker.Id);
    }

    // If the worker has restarted, that is known a moment later, and one of the unanswered jobs may be the cause.
    public void OnSessionLost(PeerId member)
    {
        foreach (Assignment assignment in workers.Find(member)?.Assignments.Where(one => !one.HasArrived) ?? [])
            SetTimer(assignment, context.Steady + (long)RestartGrace.TotalMilliseconds);
    }

    // A job can crash its worker before the report of its start has left. If it is this peer that leaves, no worker is to blame.
    public void Retire(PeerId member)
    {
        if (workers.Remove(member) is not { } worker)
            return;
        if (!context.View.Status.IsActive)
        {
            Array.ForEach([.. worker.Assignments], TakeBack);
            return;
        }

        // One that was waiting there may have just started. That costs it no attempt until it has happened twice.
        Assignment[] front = [.. worker.Assignments.GroupBy(one => one.Slots).SelectMany(same => same.Take(same.Key.Window))];
        HashSet<Assignment> blamed = [.. front.Where(one => !one.HasArrived || one.Job.Loss >= WorkerLoss.Twice)];
        foreach (Job queued in front.Where(one => !one.HasStarted && !blamed.Contains(one)).Select(one => one.Job))
        {
            WorkerLoss stage = WorkerLosses.NextOf(queued, wasSuspect: false);
            Note(queued, queued.Attempts, WorkerLosses.ReasonOf(stage, WorkerLosses.Left), stage);
        }

        OnLost(worker, WorkerLosses.Left, hasRun: one => one.HasStarted || blamed.Contains(one));
    }

    // The attempt has not ended, so it does not count yet. The job goes to the same worker if that is available.
    public void Suspend(Job job)
    {
        Mark mark = job.Edit();
        mark.IsSuspended = true;
        mark.NotBefore = RetryTime.After(context.Now, TimeSpan.Zero);
        Note(job, job.Attempts - 1, job.Outcome.Reason, job.Loss);
    }

    // Without a time limit, work stays with its worker. So does ordered work, unless the worker enforces the limit, and gets extra time for that.
    private static TimeSpan? TimeLimitOf(Job job) =>
        job.Entry.WorkTimeout is { } limit && (job.Entry.Terms.HasFlag(DeliveryTerms.TimeLimit) || !job.IsOrdered) ? limit : null;

    // A worker that enforces the limit must do so first, or it would end the next attempt together with this one.
    private static TimeSpan RunTimeOf(Job job) => TimeLimitOf(job) switch
    {
        null => RetryPolicy.LongRun,
        { } limit when job.IsOrdered => limit + (2 * RetryPolicy.CancellationGrace),
        { } limit when job.Entry.Terms.HasFlag(DeliveryTerms.TimeLimit) => limit + TimeSpan.FromSeconds(1),
        { } limit => limit,
    };

    private void Begin(Assignment assignment)
    {
        Job job = assignment.Job;
        Worker worker = assignment.Worker;
        if (job.Mark is { } mark)
        {
            mark.Outcome = mark.Outcome with { Attempts = assignment.Attempt };
            mark.NotBefore = default;
            mark.WakesAt = 0;
            mark.IsSuspended = false;
        }

        job.Progress.SetWorker(job.Index, worker.Id);
        job.Segment.Pins++;
        log.Segments.Save(job.Segment);
        _assigned[job.Origin] = assignment;
        assignment.Queue.OnAssigned(assignment);
        worker.Add(assignment);
        if (!worker.IsWatched)
            Watch(worker);
    }

    private void OnArrived(Assignment assignment, ReceiverTerms receiver)
    {
        assignment.MaxAttempts = RetryPolicy.LimitOf(assignment.MaxAttempts, receiver.MaxAttempts);
        assignment.Queue.OnAccepted(assignment.Worker.Id);
        assignment.Slots.Apply(receiver);
        assignment.Worker.OnArrived(assignment);
        WakeWaiting(assignment.Worker);
    }

    // One timer serves all assignments of a worker, because nearly all of them end long before theirs.
    private void SetTimer(Assignment assignment, long time)
    {
        Worker worker = assignment.Worker;
        assignment.DueAt = time;
        if (worker.Timer?.At <= time)
            return;
        worker.Timer?.Cancel();
        worker.Timer = context.SteadyDeadlines.Add(time, () => OnTimer(worker));
    }

    private void OnTimer(Worker worker)
    {
        worker.Timer = null;
        long now = context.Steady;
        foreach (Assignment overdue in worker.Assignments.Where(one => one.DueAt <= now).ToArray())
            OnOverdue(overdue);
        if (worker.Assignments.MinBy(one => one.DueAt) is { DueAt: < long.MaxValue } next)
            SetTimer(next, next.DueAt);
    }

    private void OnOverdue(Assignment assignment)
    {
        if (!assignment.HasArrived)
        {
            Decline(assignment);
        }
        else if (!assignment.HasStarted)
        {
            TakeBack(assignment);
        }
        else if (TimeLimitOf(assignment.Job) is { } limit)
        {
            _overdue.TryAdd(assignment.Job.Origin, []);
            _overdue[assignment.Job.Origin].Add(assignment.Worker.Id);
            Fail(assignment, FailureReasons.OfTimeLimit(limit), TimeSpan.Zero);
        }
        else
        {
            Repeat(assignment);
        }
    }

    // The report of the run's end may have been lost. A worker that is still running the job only confirms that.
    private void Repeat(Assignment assignment)
    {
        Job job = assignment.Job;
        Note(job, assignment.Attempt, RetryPolicy.LongRunReason);
        assignment.DueAt = context.Steady + (long)RetryPolicy.LongRun.TotalMilliseconds;
        Runs.Add(assignment, job.Entry.Content, Math.Max(new DispatchTime(context).LeftUntil(job.Expires), 0));
        Runs.Flush();
    }

    private void Recall(Job job, PeerId worker)
    {
        if ((workers.Find(worker)?.PublicKey ?? context.Mesh.Ports.PeerKeys.Identity.Find(worker)) is not { } key)
            return;
        long timeLeft = Math.Min(new DispatchTime(context).LeftUntil(job.Expires), CancellationLifetime);
        held.AddNotice(new ItemKey(context.Self, worker, job.Id, ItemKind.Cancellation), key, [], context.Steady + timeLeft);
    }

    // Membership can take minutes to notice a member that has lost power.
    private void Watch(Worker worker)
    {
        worker.IsWatched = true;
        context.Clock.Once(worker, Worker.CheckInterval, () => Check(worker));
    }

    private void Check(Worker worker)
    {
        worker.IsWatched = false;
        if (worker.Assignments.Count == 0)
            return;
        if (worker.HasFallenSilent(Now))
        {
            OnLost(worker, WorkerLosses.Silent, hasRun: one => one.HasStarted);
            return;
        }

        Array.ForEach(worker.FindLost(Now, context.Members.SendingAt(worker.Id)), lost => Decline(lost));
        if (Now - worker.LastActivity >= Worker.CheckInterval / 2)
            context.Send(worker.Id, new QueuePacket.Query([]));
        Watch(worker);
    }

    private void OnLost(Worker worker, string loss, Func<Assignment, bool> hasRun)
    {
        bool wasAlone = worker.Assignments.Count(hasRun) == 1;
        foreach (Assignment lost in worker.Assignments.ToArray())
        {
            if (!hasRun(lost))
            {
                TakeBack(lost);
                continue;
            }

            WorkerLoss stage = WorkerLosses.NextOf(lost.Job, lost.IsSuspect);
            Fail(lost, WorkerLosses.ReasonOf(stage, loss), WorkerLosses.DelayOf(lost), stage, isSpared: WorkerLosses.IsSpared(lost, wasAlone));
        }
    }

    private void Fail(Assignment assignment, string reason, TimeSpan delay, WorkerLoss loss = WorkerLoss.None, bool isSpared = false)
    {
        Job job = assignment.Job;
        int attempts = assignment.Attempt - (isSpared ? 1 : 0);
        Release(assignment);
        if (FailureReasons.KindOf(reason) != FailureKind.Postponed)
            assignment.Queue.OnFailed(assignment, isFirstAttempt: attempts == 1, Now);
        Note(job, attempts, reason, loss);
        job.Edit().MaxAttempts = assignment.MaxAttempts;
        warnings.OnFailed(job);
        if (!RetryPolicy.IsExhausted(attempts, assignment.MaxAttempts))
        {
            Postpone(job, assignment.Queue, delay);
            return;
        }

        // The next job gets its attempts without delay, as it would behind a named message.
        assignment.Queue.OnProgress(assignment.Worker);
        log.Finish(job, job.Outcome with { State = QueueState.Dead });
    }

    // A delay runs on the steady clock, so that setting the wall clock neither shortens nor extends it.
    private void Postpone(Job job, WorkQueue queue, TimeSpan delay)
    {
        Mark mark = job.Edit();
        mark.NotBefore = RetryTime.After(context.Now, delay);
        mark.WakesAt = context.Steady + mark.NotBefore.Length;
        log.Segments.Save(job.Segment);
        backlog.Place(job, queue);
    }

    private void Decline(Assignment assignment, TimeSpan? avoidFor = null, WorkQueue? queue = null)
    {
        (queue ?? assignment.Queue).OnDeclined(assignment.Worker, Now, avoidFor);
        TakeBack(assignment);
        assignment.Job.Progress.SetWorker(assignment.Job.Index, null);
    }

    private void TakeBack(Assignment assignment)
    {
        Release(assignment);
        Suspend(assignment.Job);
        backlog.Place(assignment.Job);
    }

    private void Note(Job job, int attempts, string reason, WorkerLoss loss = WorkerLoss.None)
    {
        Mark mark = job.Edit();
        mark.Outcome = new(QueueState.Waiting, attempts, reason);
        mark.Loss = loss;
        log.Segments.Save(job.Segment);
    }

    private void Release(Assignment assignment)
    {
        _assigned.Remove(assignment.Job.Origin);
        assignment.Job.Segment.Pins--;
        assignment.Queue.Assigned--;
        assignment.Worker.Remove(assignment);
        if (assignment.IsRetry)
            assignment.Slots.OnRetryEnded(assignment.SentAt, Now);
        WakeWaiting(assignment.Worker);
        backlog.Wake(assignment.Slots.TakeDeferred());
        if (assignment.IsSuspect)
            backlog.Wake(backlog.Queues);      // other topics may have the next one
        backlog.Wake(assignment.Queue);
    }

    private void WakeWaiting(Worker worker)
    {
        if (worker.WaitingQueues > 0)
            backlog.Wake(worker.TakeWaiting());
    }
}

/// <summary>The clocks at the start of a dispatch, which reads them once for all of its jobs.</summary>
internal sealed class DispatchTime(QueueContext context)
{
    private readonly long _wall = context.Now;
    private readonly bool _hasJumped = context.ClockStep > DurableId.MaxRetention;

    public MonotonicTime Now { get; } = context.Clock.Now;

    /// <summary>The milliseconds until a job expires.</summary>
    public long LeftUntil(long expires) => (_hasJumped ? context.ExpiryOf(expires) : expires) - _wall;
}
