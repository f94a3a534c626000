using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Assigns the messages of this peer's work queues to workers, and again when a worker fails, vanishes or is too slow.</summary>
internal sealed class WorkDispatcher
{
    // How many messages a worker that has failed them may pass. A broken worker spoils an attempt of no more than these.
    private const int Lookahead = 16;

    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly Receivers _receivers;
    private readonly Dictionary<(To To, string Topic), WorkQueue> _queues = [];
    private readonly Dictionary<PeerIdentity, Worker> _workers = [];
    private readonly Dictionary<OutgoingMessage, Assignment> _assigned = [];
    private readonly Queue<WorkQueue> _due = [];
    private readonly List<OutgoingMessage> _loaded = [];

    public WorkDispatcher(QueueContext context, DurableOutbox outbox, Receivers receivers)
    {
        (_context, _outbox, _receivers) = (context, outbox, receivers);
        outbox.Added += OnAdded;
        outbox.Finished += OnFinished;
        receivers.Changed += OnWorkersChanged;
        context.Members.Changed += OnWorkersChanged;
        context.Members.PresenceChanged += member => Retire(member);
    }

    private TimeSpan Now => _context.Clock.Monotonic;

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
                (assignment.HasStarted, message.MaxAttempts) = (true, Receivers.LimitOf(message.MaxAttempts, report.MaxAttempts));
                _context.Clock.Once(message, message.WorkTimeout, () => Fail(
                    assignment, $"the worker did not finish within {message.WorkTimeout.TotalSeconds:0.###} s (WorkTimeout)", TimeSpan.Zero));
                break;
            case WorkStatus.Busy: Decline(assignment, WorkRunner.MaxWait / 4); break;
            case WorkStatus.Declined: Decline(assignment); break;
            case WorkStatus.Failed: Fail(assignment, report.Reason, report.RetryAfter); break;
            case WorkStatus.Done: _outbox.Finish(message, new(report.State == QueueState.Handled ? report.State : QueueState.Rejected)); break;
        }
    }

    private static bool HasReachedLimit(OutgoingMessage message) => message.MaxAttempts > 0 && message.Outcome.Attempts >= message.MaxAttempts;

    private void OnArrived(Assignment assignment, QueuePacket.WorkReport report)
    {
        assignment.Queue.OnAccepted(assignment.Worker.Id);
        Wake(assignment.Worker.OnArrived(assignment, report.Concurrency));
    }

    private void OnAdded(OutgoingMessage message, bool isOld)
    {
        if (!message.IsWork)
            return;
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
        _context.WhenSettled(() =>
        {
            _loaded.ForEach(old => MakeReady(old, old.NotBefore.Left(_context.Now)));
            _loaded.Clear();
        });
    }

    private void OnFinished(OutgoingMessage message)
    {
        if (!message.IsWork)
            return;
        _context.Clock.Cancel(message);
        if (_assigned.TryGetValue(message, out Assignment? assignment))
            Release(assignment);
        if (_queues.TryGetValue((message.To, message.Topic), out WorkQueue? queue) && queue.Ready.Remove(message))
            Wake([queue]);
    }

    public void OnWorkersChanged()
    {
        foreach (WorkQueue queue in _queues.Values)
            queue.Candidates = null;
        Wake(_queues.Values);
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
            _queues[(message.To, message.Topic)] = queue = new(message.To, message.Topic);
        queue.Ready.Add(message);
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
        while (Choose(queue) is var (message, chosen))
            Assign(queue, message, chosen);

        // This queue may have been woken for a slot that it has not used.
        Wake([.. queue.Candidates?.SelectMany(slots => slots.TakeWaiting()) ?? []]);
        if (queue.Ready.Count > 0)
        {
            queue.Candidates!.ForEach(slots => slots.Await(queue));
            if (queue.Candidates.Select(slots => queue.AvailableAt(slots.Worker)).Where(time => time > Now).Order().Take(1).ToArray() is [var next])
                _context.Clock.Once(queue, next - Now, () => Wake([queue]));
        }
        else if (queue.Assigned == 0 && _queues.GetValueOrDefault((queue.To, queue.Topic)) == queue)
        {
            _queues.Remove((queue.To, queue.Topic));
        }
    }

    // The least loaded worker, but the one that may still be running a message, and not the one that has just failed it.
    private (OutgoingMessage, WorkerSlots)? Choose(WorkQueue queue)
    {
        if (queue.Ready.Count == 0)
            return null;
        WorkerSlots[] available = [.. (queue.Candidates ??= FindCandidates(queue)).Where(slots => queue.AvailableAt(slots.Worker) <= Now)];
        foreach (WorkerSlots slots in available.Where(slots => slots.HasRoom).OrderBy(slots => (slots.Load, slots.Worker.AssignedAt)))
        {
            if (queue.Ready.Take(Lookahead).FirstOrDefault(message => Suits(message, slots.Worker)) is { } found)
                return (found, slots);
        }

        return null;

        bool Suits(OutgoingMessage message, Worker worker) => available.Length == 1
            || (message.Worker == worker.Id) == (message.IsSuspended && Array.Exists(available, slots => slots.Worker.Id == message.Worker));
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
        if (queue.To.Matches(_context.Self, self.Name, self.Tags, _context.Managed?.Access.RolesOf(_context.Self)) && MayWork(_context.Self)
            && _receivers.Find(queue.Topic, isWork: true) is { } endpoint)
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
        (Worker worker, long timeLeft) = (slots.Worker, message.Id.Expires - _context.Now);
        queue.Ready.Remove(message);
        if (content is null || HasReachedLimit(message))
            _outbox.Finish(message, content is null ? Outcome.Unreadable : message.Outcome with { State = QueueState.Dead });
        if (message.State != QueueState.Waiting || timeLeft <= 0)
            return;
        byte[] body = _context.Cipher.Seal(message.Key with { To = worker.Id }, worker.PublicKey, content!.Encode().Span);
        (message.Worker, message.NotBefore, message.IsSuspended) = (worker.Id, default, false);
        _outbox.Note(message, message.Outcome.Attempts + 1, message.Outcome.Reason);
        worker.Add(_assigned[message] = new(message, queue, slots, Now), Now);
        _context.Send(worker.Id, new QueuePacket.Assign(message.Id, message.Outcome.Attempts, TimeSpan.FromMilliseconds(timeLeft), body));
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
        assignment.Slots.Window = 1;
        message.NotBefore = RetryTime.After(_context.Now, delay);
        _outbox.Note(message, message.Outcome.Attempts, reason);
        if (HasReachedLimit(message))
            _outbox.Finish(message, message.Outcome with { State = QueueState.Dead });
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
