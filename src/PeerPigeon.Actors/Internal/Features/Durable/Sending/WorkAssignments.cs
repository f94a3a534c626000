using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Follows the work that workers have been given, and takes it back when one fails, vanishes or exceeds a time limit.</summary>
internal sealed class WorkAssignments(
    QueueContext context, DurableOutbox outbox, WorkBacklog backlog, WorkerDirectory workers, WorkWarnings warnings, HeldItems held)
{
    // A worker that is away for longer has finished the work or lost it.
    private const long CancellationLifetime = TimeSpan.MillisecondsPerDay;

    private static readonly TimeSpan RestartGrace = TimeSpan.FromSeconds(1);

    private readonly Dictionary<OutgoingMessage, Assignment> _assigned = [];
    private readonly Dictionary<long, HashSet<PeerIdentity>> _overdue = [];      // by row, the workers that may still be running it

    private MonotonicTime Now => context.Clock.Now;

    public bool Contains(OutgoingMessage message) => _assigned.ContainsKey(message);

    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public void Assign(WorkQueue queue, OutgoingMessage message, WorkerSlots slots)
    {
        MessageContent? content = outbox.Open(message);
        queue.RemoveReady(message);
        if (content is null || HasReachedLimit(message))
        {
            outbox.Finish(message, content is null ? DurableOutbox.DamagedOwnCopy : message.Outcome with { State = QueueState.Dead });
            return;
        }

        if (TimeLeftOf(message) <= 0)
        {
            backlog.MakeReady(message, WorkRunner.MaxWait);      // it does not expire if the clock is corrected in time
            return;
        }

        Worker worker = slots.Worker;
        Assignment assignment = new(message, queue, slots, Now);
        queue.OnAssigned(worker, isFirstAttempt: !assignment.IsRetry, assignment.SentAt);
        message.Worker = worker.Id;
        message.NotBefore = default;
        message.IsSuspended = false;
        outbox.Note(message, message.Outcome.Attempts + 1, message.Outcome.Reason);

        _assigned[message] = assignment;
        worker.Add(assignment, assignment.SentAt);
        Send(assignment, content);
        outbox.Window.Release(message);
        if (!context.Clock.IsRunning(worker))
            Watch(worker);
    }

    public void OnReport(PeerId member, QueuePacket.WorkReport report)
    {
        if (outbox.Table.Find(report.Id) is not { } message || !_assigned.TryGetValue(message, out Assignment? assignment))
            return;

        bool isCurrent = message.Id == report.Id && assignment.Worker.Id == member && message.Outcome.Attempts == report.Attempt;
        if (!isCurrent)
            return;
        switch (report.Status)
        {
            case WorkStatus.Queued when !assignment.HasArrived:
                OnArrived(assignment, report);
                SetTimer(assignment, 2 * WorkRunner.MaxWait, () => TakeBack(assignment));
                break;
            case WorkStatus.Accepted when !assignment.HasStarted:
                OnArrived(assignment, report);
                assignment.HasStarted = true;
                message.MaxAttempts = RetryPolicy.LimitOf(message.MaxAttempts, report.MaxAttempts);
                WatchRun(assignment);
                break;
            case WorkStatus.Busy: Decline(assignment, report.RetryAfter > TimeSpan.Zero ? report.RetryAfter : WorkRunner.MaxWait / 4); break;
            case WorkStatus.Declined:
                if (report.Reason.Length > 0)
                    assignment.Queue.Refusal = (assignment.Worker, report.Reason);
                Decline(assignment);
                break;
            case WorkStatus.Failed: Fail(assignment, report.Reason, report.RetryAfter); break;
            case WorkStatus.Done:
                outbox.Finish(message, new Outcome(report.State is QueueState.Waiting or QueueState.Expired ? QueueState.Rejected : report.State));
                break;
        }
    }

    /// <summary>A worker could not deserialize a message. No handler has seen it, so the attempt does not count.</summary>
    public void OnUnreadable(OutgoingMessage message, PeerId worker, string reason)
    {
        if (message.Worker == worker)
            message.IsSuspended = false;
        if (!_assigned.TryGetValue(message, out Assignment? assignment) || assignment.Worker.Id != worker)
            return;

        Release(assignment);
        outbox.Note(message, message.Outcome.Attempts - 1, reason);
        backlog.MakeReady(message);
    }

    public void OnFinished(OutgoingMessage message)
    {
        _overdue.Remove(message.Row, out HashSet<PeerIdentity>? overdue);
        if (message is { State: QueueState.Cancelled, Worker: { } last })
        {
            foreach (PeerIdentity worker in (overdue ?? []).Append(last).Distinct())
                Recall(message, worker.Id);
        }

        if (!_assigned.TryGetValue(message, out Assignment? assignment))
            return;

        Release(assignment);
        if (message.State is not (QueueState.Cancelled or QueueState.Expired))
            assignment.Queue.OnProgress(assignment.Worker);
    }

    // If the worker has restarted, that is known a moment later, and one of the unanswered messages may be the cause.
    public void OnSessionLost(PeerId member)
    {
        foreach (Assignment assignment in workers.Find(member)?.Assignments.Where(one => !one.HasArrived) ?? [])
            SetTimer(assignment, RestartGrace, () => Decline(assignment));
    }

    // A message can crash its worker before the report of its start has left. If it is this peer that leaves, no worker is to blame.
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
        HashSet<Assignment> blamed =
            [.. worker.Assignments.Where(one => one.HasStarted || !one.HasArrived || WorkerLosses.HasLostTwice(one.Message))];
        foreach (OutgoingMessage queued in worker.Assignments.Except(blamed).Select(one => one.Message))
            outbox.Note(queued, queued.Outcome.Attempts, WorkerLosses.ReasonOf(queued, WorkerLosses.Left));
        OnLost(worker, WorkerLosses.Left, blamed.Contains);
    }

    // The attempt has not ended, so it does not count yet. The message goes to the same worker if that is available.
    public void Suspend(OutgoingMessage message)
    {
        message.IsSuspended = true;
        message.NotBefore = RetryTime.After(context.Now, TimeSpan.Zero);
        outbox.Note(message, message.Outcome.Attempts - 1, message.Outcome.Reason);
    }

    private static bool HasReachedLimit(OutgoingMessage message) => RetryPolicy.IsExhausted(message.Outcome.Attempts, message.MaxAttempts);

    private long TimeLeftOf(OutgoingMessage message) => context.ExpiryOf(message.Expires) - context.Now;

    private void Send(Assignment assignment, MessageContent content)
    {
        OutgoingMessage message = assignment.Message;
        Worker worker = assignment.Worker;
        byte[] body = context.Cipher.Seal(new ItemKey(message.From, worker.Id, message.Id), worker.PublicKey, content.Encode().Span);
        TimeSpan timeLeft = TimeSpan.FromMilliseconds(Math.Max(TimeLeftOf(message), 0));
        QueuePacket.Assign packet = new(message.Id, message.Outcome.Attempts, timeLeft, body) { Subscriber = message.To.SubscriberName };
        context.Send(worker.Id, packet);
    }

    // Without a time limit, work stays with its worker. So does ordered work, unless the worker enforces the limit, and gets extra time for that.
    private void WatchRun(Assignment assignment)
    {
        OutgoingMessage message = assignment.Message;
        bool isLimited = message.Terms.HasFlag(DeliveryTerms.TimeLimit);
        if (message.WorkTimeout is not { } limit || (message.IsOrdered && !isLimited))
        {
            SetTimer(assignment, RetryPolicy.LongRun, () => Repeat(assignment));
            return;
        }

        // A worker that enforces the limit must do so first, or it would end the next attempt together with this one.
        TimeSpan margin = TimeSpan.Zero;
        if (message.IsOrdered)
            margin = 2 * RetryPolicy.CancellationGrace;
        else if (isLimited)
            margin = TimeSpan.FromSeconds(1);

        SetTimer(assignment, limit + margin, () =>
        {
            _overdue.TryAdd(message.Row, []);
            _overdue[message.Row].Add(assignment.Worker.Id);
            Fail(assignment, RetryPolicy.TimeLimitReason(limit), TimeSpan.Zero);
        });
    }

    // The report of the run's end may have been lost. A worker that is still running the work only confirms that.
    private void Repeat(Assignment assignment)
    {
        OutgoingMessage message = assignment.Message;
        outbox.Note(message, message.Outcome.Attempts, RetryPolicy.LongRunReason);
        WatchRun(assignment);
        try
        {
            if (outbox.Open(message) is { } content)
                Send(assignment, content);
        }
        catch (IOException)
        {
            // The next period tries again.
        }
    }

    private void OnArrived(Assignment assignment, QueuePacket.WorkReport report)
    {
        assignment.Queue.OnAccepted(assignment.Worker.Id);
        backlog.Wake(assignment.Worker.OnArrived(assignment, report.Concurrency));
    }

    private void Recall(OutgoingMessage message, PeerId worker)
    {
        if ((workers.Find(worker)?.PublicKey ?? context.Mesh.Ports.PeerKeys.Identity.Find(worker)) is not { } key)
            return;
        long timeLeft = Math.Min(TimeLeftOf(message), CancellationLifetime);
        held.AddNotice(message.Key with { To = worker, Kind = ItemKind.Cancellation }, key, [], context.Steady + timeLeft);
    }

    // Membership can take minutes to notice a member that has lost power.
    private void Watch(Worker worker) => context.Clock.Once(worker, Worker.CheckInterval, () =>
    {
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
    });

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

            if (WorkerLosses.IsSpared(lost, wasAlone))
                outbox.Note(lost.Message, lost.Message.Outcome.Attempts - 1, lost.Message.Outcome.Reason);
            Fail(lost, WorkerLosses.ReasonOf(lost, loss), WorkerLosses.DelayOf(lost));
        }
    }

    private void Fail(Assignment assignment, string reason, TimeSpan delay)
    {
        OutgoingMessage message = assignment.Message;
        Release(assignment);
        if (reason != Actors.Internal.Features.Messaging.Decline.Postponed)
            assignment.Queue.OnFailed(assignment, isFirstAttempt: message.Outcome.Attempts == 1, Now);
        if (message.Outcome.Attempts == 1 && assignment.Queue.IsBackingOff(assignment.Worker))
            outbox.Window.PromoteNewest(message.To, message.Topic);
        message.NotBefore = RetryTime.After(context.Now, delay);
        outbox.Note(message, message.Outcome.Attempts, reason);
        warnings.OnFailed(message);
        if (!HasReachedLimit(message))
        {
            backlog.Retry(message, delay);
            return;
        }

        // The next message gets its attempts without delay, as it would behind a named one.
        assignment.Queue.OnProgress(assignment.Worker);
        outbox.Finish(message, message.Outcome with { State = QueueState.Dead });
    }

    private void Decline(Assignment assignment, TimeSpan? avoidFor = null)
    {
        assignment.Queue.OnDeclined(assignment.Worker, Now, avoidFor);
        assignment.Message.Worker = null;
        TakeBack(assignment);
    }

    private void TakeBack(Assignment assignment)
    {
        Release(assignment);
        Suspend(assignment.Message);
        backlog.MakeReady(assignment.Message);
    }

    private void SetTimer(Assignment assignment, TimeSpan delay, Action then)
    {
        assignment.Timer?.Cancel();
        assignment.Timer = context.SteadyDeadlines.Add(context.Steady + (long)delay.TotalMilliseconds, then);
    }

    private void Release(Assignment assignment)
    {
        _assigned.Remove(assignment.Message);
        assignment.Timer?.Cancel();
        backlog.Wake(assignment.Worker.Remove(assignment, Now));
        if (assignment.IsSuspect)
            backlog.Wake(backlog.Queues);      // other topics may have the next one
        backlog.Wake(assignment.Queue);
    }
}
