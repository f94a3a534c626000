using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Assigns the messages of this peer's work queues to workers, and again when a worker fails, vanishes or is too slow.</summary>
internal sealed class WorkDispatcher
{
    // A worker that is away for longer has finished the work or lost it.
    private const long CancellationLifetime = TimeSpan.MillisecondsPerDay;

    // Stored work waits for the receipts of the last run, which need much less time than the documents may.
    private static readonly TimeSpan MaxCatchUpWait = TimeSpan.FromSeconds(10);

    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly Receivers _receivers;
    private readonly HeldItems _held;
    private readonly Dictionary<To, MessageOrder<OutgoingMessage>> _orders = [];
    private readonly Dictionary<(To To, string Topic), WorkQueue> _queues = [];
    private readonly Dictionary<PeerIdentity, Worker> _workers = [];
    private readonly Dictionary<OutgoingMessage, Assignment> _assigned = [];
    private readonly Dictionary<OutgoingMessage, HashSet<PeerIdentity>> _overdue = [];      // the workers that may still be running it
    private readonly Dictionary<To, int> _uncommitted = [];      // outcomes that later work must wait for
    private readonly Queue<WorkQueue> _due = [];
    private readonly List<OutgoingMessage> _loaded = [];

    public WorkDispatcher(QueueContext context, DurableOutbox outbox, Receivers receivers, HeldItems held)
    {
        (_context, _outbox, _receivers, _held) = (context, outbox, receivers, held);
        Warnings = new(context, receivers, _queues.Values);
        outbox.Finished += Warnings.OnFinished;
        outbox.Window.Entered += OnAdded;
        outbox.Finished += OnFinished;
        receivers.Changed += OnWorkersChanged;
        context.Members.Changed += OnWorkersChanged;
        context.Members.PresenceChanged += member => Retire(member);
    }

    /// <summary>Raised when work has finished.</summary>
    public event Action? Progressed;

    public WorkWarnings Warnings { get; }

    /// <summary>The newest waiting message of each selection.</summary>
    public IEnumerable<(To Queue, DurableId Last)> Newest =>
        _orders.Select(order => (order.Key, _outbox.Window.Latest(order.Key, order.Value.Last!.Id)!));

    private TimeSpan Now => _context.Clock.Elapsed;

    public bool WaitsUpTo(To queue, DurableId last) => _outbox.Window.HasSpilledUpTo(queue, last)
        || (_orders.GetValueOrDefault(queue)?.First is { } first && DurableId.BySequence.Compare(first.Id, last) <= 0);

    public void OnActivity(PeerId member) => _workers.GetValueOrDefault(member)?.OnActivity(Now);

    public void OnSessionLost(PeerId member)
    {
        foreach (Assignment assignment in _workers.GetValueOrDefault(member)?.Assignments.Where(one => !one.HasArrived).ToArray() ?? [])
            Decline(assignment);
    }

    public void OnReport(PeerId member, QueuePacket.WorkReport report)
    {
        if (_outbox.Table.Find(report.Id) is not { } message || message.Id != report.Id || !_assigned.TryGetValue(message, out Assignment? assignment)
            || assignment.Worker.Id != member || message.Outcome.Attempts != report.Attempt)
            return;
        switch (report.Status)
        {
            case WorkStatus.Queued when !assignment.HasArrived:
                OnArrived(assignment, report);
                _context.Clock.Once(message, 2 * WorkRunner.MaxWait, () => TakeBack(assignment));
                break;
            case WorkStatus.Accepted when !assignment.HasStarted:
                OnArrived(assignment, report);
                (assignment.HasStarted, message.MaxAttempts) = (true, RetryPolicy.LimitOf(message.MaxAttempts, report.MaxAttempts));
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
                _outbox.Finish(message, new(report.State is QueueState.Waiting or QueueState.Expired ? QueueState.Rejected : report.State));
                break;
        }
    }

    /// <summary>Takes the receipt of work that a worker could not deserialize. The work is rejected only when no other worker is left.</summary>
    public bool TryPassOn(ItemKey receipt, ReadOnlyMemory<byte> content)
    {
        if (_queues.Count == 0 || _outbox.Table.Find(receipt.Id) is not { IsWork: true, State: QueueState.Waiting } message
            || message.Id != receipt.Id || !_queues.TryGetValue((message.To, message.Topic), out WorkQueue? queue))
            return false;
        var fields = new BinaryFieldReader(content);
        (_, Outcome outcome) = (DurableId.Read(ref fields), Outcome.Read(ref fields));
        if (fields.HasFailed || outcome is not { State: QueueState.Rejected, Cause: RejectionCause.Content })
            return false;
        queue.Unreadable.TryAdd(message, (outcome, []));
        if (_workers.TryGetValue(receipt.From, out Worker? worker))
            queue.Unreadable[message].Workers.Add((worker, worker.Version));
        if (message.Worker == receipt.From)
            message.IsSuspended = false;
        if (_assigned.TryGetValue(message, out Assignment? assignment) && assignment.Worker.Id == receipt.From)
        {
            Release(assignment);
            _outbox.Note(message, message.Outcome.Attempts - 1, outcome.Reason);      // no handler has seen it
            MakeReady(message);
        }

        Wake([queue]);
        return true;
    }

    private static bool HasReachedLimit(OutgoingMessage message) => RetryPolicy.IsExhausted(message.Outcome.Attempts, message.MaxAttempts);

    // Strict work must not run at two workers at once. If the worker enforces a time limit, it gets extra time to stop the handler.
    // Otherwise the work stays with that worker, and the assignment is repeated in case a report was lost.
    private void WatchRun(Assignment assignment)
    {
        OutgoingMessage message = assignment.Message;
        bool isStrict = message.Terms.HasFlag(DeliveryTerms.Strict);
        bool isLimited = message.Terms.HasFlag(DeliveryTerms.TimeLimit) && !_context.Members.IsV040(assignment.Worker.Id);
        if (isStrict && !isLimited)
        {
            _context.Clock.Once(message, RetryPolicy.LongRun, () =>
            {
                _outbox.Note(message, message.Outcome.Attempts, RetryPolicy.LongRunReason);
                TakeBack(assignment);
            });
            return;
        }

        // A worker that enforces the limit must do so first, or it would end the next attempt together with this one.
        TimeSpan margin = isStrict ? 2 * RetryPolicy.CancellationGrace : TimeSpan.FromSeconds(isLimited ? 1 : 0);
        _context.Clock.Once(message, message.WorkTimeout + margin, () =>
        {
            _overdue.TryAdd(message, []);
            _overdue[message].Add(assignment.Worker.Id);
            Fail(assignment, RetryPolicy.TimeLimitReason(message.WorkTimeout), TimeSpan.Zero);
        });
    }

    private void OnArrived(Assignment assignment, QueuePacket.WorkReport report)
    {
        assignment.Queue.OnAccepted(assignment.Worker.Id);
        Wake(assignment.Worker.OnArrived(assignment, report.Concurrency));
    }

    private void OnAdded(OutgoingMessage message, bool isOld)
    {
        if (!message.IsWork)
            return;
        if (message.Terms.HasFlag(DeliveryTerms.Unknown))
            message.Terms = ReadTerms(message);
        if (!_orders.TryGetValue(message.To, out MessageOrder<OutgoingMessage>? order))
            _orders[message.To] = order = new(OutgoingMessage.InOrder);
        if (!order.Add(message, message.Terms.HasFlag(DeliveryTerms.Strict)))
            return;
        if (!_queues.TryGetValue((message.To, message.Topic), out WorkQueue? queue))
            _queues[(message.To, message.Topic)] = queue = new(message.To, message.Topic, order);
        queue.Waiting++;
        if (!isOld)
        {
            MakeReady(message);
            return;
        }

        // A worker may still be running it, or have finished it while this peer was away.
        if (message is { Worker: not null, NotBefore.At: 0, Outcome.Attempts: > 0 })
            Suspend(message);
        _loaded.Add(message);
        if (_loaded.Count > 1)
            return;
        _context.WhenSettled(MaxCatchUpWait, () =>
        {
            _loaded.ForEach(old => MakeReady(old, old.NotBefore.Left(_context.Now)));
            _loaded.Clear();
        });
    }

    // Version 0.4.0 stored the terms only in the body of a message.
    private DeliveryTerms ReadTerms(OutgoingMessage message)
    {
        try
        {
            return _outbox.Open(message)?.Terms ?? message.Terms;
        }
        catch (IOException)
        {
            return message.Terms;
        }
    }

    private void OnFinished(OutgoingMessage message)
    {
        if (!message.IsWork || !_queues.TryGetValue((message.To, message.Topic), out WorkQueue? queue))
            return;
        _overdue.Remove(message, out HashSet<PeerIdentity>? overdue);
        if (message is { State: QueueState.Cancelled, Worker: { } last })
            Array.ForEach([.. (overdue ?? []).Append(last).Distinct()], worker => Recall(message, worker.Id));
        bool hasStrict = queue.Order.HasStrict;
        if (!queue.Order.Remove(message))
        {
            // It was spilled, and may have held others back.
            Wake(_queues.Values.Where(other => other.Order == queue.Order));
            return;
        }

        _context.Clock.Cancel(message);
        if (_assigned.TryGetValue(message, out Assignment? assignment))
        {
            Release(assignment);
            if (message.State is not (QueueState.Cancelled or QueueState.Expired))
                queue.OnProgress(assignment.Worker);
        }

        queue.RemoveReady(message);
        queue.Unreadable.Remove(message);
        if (--queue.Waiting == 0)
        {
            _queues.Remove((queue.To, queue.Topic));
            _context.Clock.Cancel(queue);
        }

        if (queue.Order.First is null)
            _orders.Remove(queue.To);

        // After a crash, a strict message whose outcome was not stored would run again behind its successor.
        if (hasStrict)
            PauseUntilCommitted(queue.To);
        else
            Wake([queue]);
        Progressed?.Invoke();
    }

    private void PauseUntilCommitted(To selection)
    {
        _uncommitted[selection] = _uncommitted.GetValueOrDefault(selection) + 1;
        _context.Journal.AfterCommit(() =>
        {
            if (--_uncommitted[selection] == 0)
                _uncommitted.Remove(selection);
            Wake(_queues.Values.Where(queue => queue.To == selection));
        });
    }

    private void Recall(OutgoingMessage message, PeerId worker)
    {
        if ((_workers.GetValueOrDefault(worker)?.PublicKey ?? _context.Mesh.Ports.PeerKeys.Identity.Find(worker)) is not { } key)
            return;
        long timeLeft = Math.Min(_context.ExpiryOf(message.Expires) - _context.Now, CancellationLifetime);
        _held.AddNotice(message.Key with { To = worker, Kind = ItemKind.Cancellation }, key, [], _context.Steady + timeLeft);
    }

    public void OnWorkersChanged()
    {
        foreach (WorkQueue queue in _queues.Values)
            queue.Candidates = null;
        Wake(_queues.Values);
        if (_queues.Values.Any(queue => queue.Refusal is not null))
            _receivers.OnBlocksChanged();
    }

    private void MakeReady(OutgoingMessage message, TimeSpan delay = default)
    {
        if (message.State != QueueState.Waiting || _assigned.ContainsKey(message))
            return;
        if (delay > TimeSpan.Zero)
        {
            _context.Clock.Once(message, delay < DurableId.MaxLifetime ? delay : DurableId.MaxLifetime, () => MakeReady(message));
            return;
        }

        if (!_queues.TryGetValue((message.To, message.Topic), out WorkQueue? queue))
            return;
        queue.AddReady(message);
        Wake([queue]);
    }

    private void Wake(IEnumerable<WorkQueue> queues)
    {
        foreach (WorkQueue queue in queues.Where(queue => !queue.IsDue))
        {
            queue.IsDue = true;
            _due.Enqueue(queue);
            if (_due.Count == 1)
                _context.Clock.Next(DispatchDue);
        }
    }

    private void DispatchDue()
    {
        while (_due.TryDequeue(out WorkQueue? queue))
        {
            queue.IsDue = false;
            try
            {
                Dispatch(queue);
            }
            catch (IOException)
            {
                _context.Clock.Once(queue, QueueStore.RetryDelay, () => Wake([queue]));
            }
        }
    }

    private void Dispatch(WorkQueue queue)
    {
        RejectUnreadable(queue);
        while (Choose(queue) is var (message, chosen))
            Assign(queue, message, chosen);

        // This queue may have been woken for a slot that it has not used.
        Wake([.. queue.Candidates?.SelectMany(slots => slots.TakeWaiting()) ?? []]);
        if (!queue.HasReady)
            return;
        CandidatesOf(queue).ForEach(slots => slots.Await(queue));
        if (CandidatesOf(queue).SelectMany(slots => queue.WakeTimesOf(slots.Worker)).Min(time => time > Now ? time : (TimeSpan?)null) is { } next)
            _context.Clock.Once(queue, next - Now, () => Wake([queue]));
    }

    private void RejectUnreadable(WorkQueue queue)
    {
        if (queue.Unreadable.Count == 0 || _loaded.Count > 0 || CandidatesOf(queue) is not [_, ..] candidates)
            return;
        foreach ((OutgoingMessage message, (Outcome outcome, _)) in queue.Unreadable.ToArray())
        {
            if (!_assigned.ContainsKey(message)
                && candidates.TrueForAll(slots => queue.IsUnreadable(message, slots.Worker) || queue.IsRefusedBy(slots.Worker)))
                _outbox.Finish(message, outcome);
        }
    }

    private List<WorkerSlots> CandidatesOf(WorkQueue queue) => queue.Candidates ??= FindCandidates(queue);

    // Chooses the least loaded worker. A suspended message returns to its worker, and a failed one goes to another worker if possible.
    private (OutgoingMessage, WorkerSlots)? Choose(WorkQueue queue)
    {
        if (!queue.HasReady || _uncommitted.ContainsKey(queue.To))
            return null;
        WorkerSlots[] available = [.. CandidatesOf(queue).Where(slots => queue.AvailableAt(slots.Worker) <= Now)];
        foreach (WorkerSlots slots in available.Where(slots => slots.HasRoom).OrderBy(slots => (slots.Load, slots.Worker.AssignedAt)))
        {
            if (queue.NextFor(slots.Worker, Now, message => !_outbox.Window.HoldsBack(message) && Suits(message, slots.Worker)) is { } found)
                return (found, slots);
        }

        return null;

        bool Suits(OutgoingMessage message, Worker worker) =>
            message.IsSuspended && Array.Exists(available, slots => slots.Worker.Id == message.Worker)
                ? message.Worker == worker.Id
                : message.Worker != worker.Id
                    || !Array.Exists(available, other => other.Worker != worker && queue.IsAlternative(other.Worker, message));
    }

    private List<WorkerSlots> FindCandidates(WorkQueue queue)
    {
        _context.Members.Follow(queue.To.ToSelector(queue.Topic));
        _context.Members.Follow(queue.To.ToSelector() with { Subscribes = queue.Topic });
        List<WorkerSlots> found = [];
        foreach (QueueMembers.Member member in _context.Members.All.Where(member => _context.Members.HasLinks && !member.Keeper.IsSuspected))
        {
            if (member.Profile is { } profile && queue.To.Matches(member.Id, profile) && MayWork(member.Id)
                && profile.Handlers.Concat(profile.Subscriptions.Where(interest => interest.Group is not null))
                    .FirstOrDefault(interest => Topics.Matches(interest.Pattern, queue.Topic)) is { } served
                && _context.Mesh.Ports.PeerKeys.Identity.Find(member.Id) is { } key)
                found.Add(WorkerOf(member.Id, key, profile.Version).SlotsFor(served.Pattern));
        }

        MeshStatus self = _context.View.Status;
        queue.SelectsSelf = queue.To.Matches(_context.Self, self.Name, self.Tags, _context.Managed?.Access.RolesOf(_context.Self))
            && MayWork(_context.Self);
        if (queue.SelectsSelf && _receivers.Find(queue.Topic, isWork: true) is { } endpoint)
            found.Add(WorkerOf(_context.Self, _context.Mesh.Ports.Key!.PublicKey, endpoint.Version).SlotsFor(endpoint.Pattern));
        return found;

        bool MayWork(PeerId member) => _context.Managed?.Access is not { } access
            || (access.Allows(_context.Self, Permission.Publish, queue.Topic) && access.Allows(member, Permission.Subscribe, queue.Topic));
    }

    private Worker WorkerOf(PeerId id, string key, long version)
    {
        if (!_workers.TryGetValue(id, out Worker? worker))
            _workers[id] = worker = new(id, key);
        worker.Version = version;
        return worker;
    }

    private void Assign(WorkQueue queue, OutgoingMessage message, WorkerSlots slots)
    {
        MessageContent? content = _outbox.Open(message);
        (Worker worker, long timeLeft) = (slots.Worker, _context.ExpiryOf(message.Expires) - _context.Now);
        queue.RemoveReady(message);
        if (content is null || HasReachedLimit(message))
            _outbox.Finish(message, content is null ? DurableOutbox.DamagedOwnCopy : message.Outcome with { State = QueueState.Dead });
        if (message.State != QueueState.Waiting || timeLeft <= 0)
        {
            MakeReady(message, WorkRunner.MaxWait);      // it does not expire if the clock is corrected in time
            return;
        }

        if (message.Terms.HasFlag(DeliveryTerms.TimeLimit))
            _context.CheckTimeLimits(worker.Id);
        byte[] body = _context.Cipher.Seal(message.Key with { To = worker.Id }, worker.PublicKey, content!.Encode().Span);
        queue.OnAssigned(worker, isFirstAttempt: message.Outcome.Attempts == 0, Now);
        (message.Worker, message.NotBefore, message.IsSuspended) = (worker.Id, default, false);
        _outbox.Note(message, message.Outcome.Attempts + 1, message.Outcome.Reason);
        worker.Add(_assigned[message] = new(message, queue, slots, Now), Now);
        _context.Send(worker.Id, new QueuePacket.Assign(message.Id, message.Outcome.Attempts, TimeSpan.FromMilliseconds(timeLeft), body));
        _outbox.Window.Release(message);
        if (!_context.Clock.IsRunning(worker))
            Watch(worker);
    }

    // Membership can take minutes to notice a member that has lost power.
    private void Watch(Worker worker) => _context.Clock.Once(worker, Worker.CheckInterval, () =>
    {
        if (worker.Assignments.Count == 0)
            return;
        if (worker.HasFallenSilent(Now))
        {
            Array.ForEach([.. worker.Assignments], one => End(one, "the worker has stopped answering", hasRun: one.HasStarted));
            return;
        }

        Array.ForEach(worker.FindLost(Now, _context.Members.SendingAt(worker.Id)), lost => Decline(lost));
        if (Now - worker.LastActivity >= Worker.CheckInterval / 2)
            _context.Send(worker.Id, new QueuePacket.Query([]));
        Watch(worker);
    });

    // A message can crash its worker before the report of its start has left. If it is this peer that leaves, no worker is to blame.
    private void Retire(PeerId member)
    {
        if (!_workers.Remove(member, out Worker? worker))
            return;
        foreach (Assignment one in worker.Assignments.ToArray())
            End(one, "the worker has left or restarted", hasRun: _context.View.Status.IsActive && (one.HasStarted || !one.HasArrived));
    }

    private void End(Assignment assignment, string reason, bool hasRun)
    {
        if (hasRun)
            Fail(assignment, reason, TimeSpan.Zero);
        else
            TakeBack(assignment);
    }

    private void Fail(Assignment assignment, string reason, TimeSpan delay)
    {
        OutgoingMessage message = assignment.Message;
        Release(assignment);
        Warnings.OnFailed(message, reason);
        if (reason != Actors.Internal.Features.Messaging.Decline.Postponed)
            assignment.Queue.OnFailed(assignment, isFirstAttempt: message.Outcome.Attempts == 1, Now);
        if (message.Outcome.Attempts == 1 && assignment.Queue.IsBackingOff(assignment.Worker))
            _outbox.Window.PromoteNewest(message.To, message.Topic);
        message.NotBefore = RetryTime.After(_context.Now, delay);
        _outbox.Note(message, message.Outcome.Attempts, reason);
        if (HasReachedLimit(message))
        {
            // The next message gets its attempts without delay, as it would behind a named one.
            assignment.Queue.OnProgress(assignment.Worker);
            _outbox.Finish(message, message.Outcome with { State = QueueState.Dead });
        }

        MakeReady(message, delay);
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
        MakeReady(assignment.Message);
    }

    // The attempt has not ended, so it does not count yet. The message goes to the same worker if that is available.
    private void Suspend(OutgoingMessage message)
    {
        (message.IsSuspended, message.NotBefore) = (true, RetryTime.After(_context.Now, TimeSpan.Zero));
        _outbox.Note(message, message.Outcome.Attempts - 1, message.Outcome.Reason);
    }

    private void Release(Assignment assignment)
    {
        _assigned.Remove(assignment.Message);
        _context.Clock.Cancel(assignment.Message);
        Wake(assignment.Worker.Remove(assignment).Append(assignment.Queue));
    }
}
