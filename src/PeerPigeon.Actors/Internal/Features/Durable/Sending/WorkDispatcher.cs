using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Chooses a worker for each message of this peer's work queues.</summary>
internal sealed class WorkDispatcher
{
    // Stored work waits for the receipts of the last run, which need much less time than the documents may.
    private static readonly TimeSpan MaxCatchUpWait = TimeSpan.FromSeconds(10);

    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly Receivers _receivers;
    private readonly WorkerDirectory _workers;
    private readonly List<OutgoingMessage> _loaded = [];

    public WorkDispatcher(QueueContext context, DurableOutbox outbox, Receivers receivers, HeldItems held, Func<To, string> describe)
    {
        _context = context;
        _outbox = outbox;
        _receivers = receivers;
        _workers = new(context, receivers);
        Backlog = new(context, outbox, Dispatch);
        Warnings = new(context, receivers, Backlog.Queues);
        Assignments = new(context, outbox, Backlog, _workers, Warnings, held);
        Stalls = new(context, outbox.Table, Backlog, describe);

        _workers.Matched += Stalls.OnMatched;
        outbox.Finished += Warnings.OnFinished;
        outbox.Window.Entered += OnAdded;
        outbox.Finished += OnFinished;
        receivers.Changed += OnWorkersChanged;
        context.Members.Changed += OnWorkersChanged;
        context.Members.PresenceChanged += Assignments.Retire;
    }

    /// <summary>Raised when work has finished.</summary>
    public event Action? Progressed;

    public WorkBacklog Backlog { get; }

    public WorkAssignments Assignments { get; }

    public WorkWarnings Warnings { get; }

    public QueueStalls Stalls { get; }

    public void OnActivity(PeerId member) => _workers.Find(member)?.OnActivity(_context.Clock.Now);

    public void OnWorkersChanged()
    {
        foreach (WorkQueue queue in Backlog.Queues)
            queue.Candidates = null;
        Backlog.Wake(Backlog.Queues);
        if (Backlog.Queues.Any(queue => queue.Refusal is not null))
            _receivers.OnBlocksChanged();
    }

    /// <summary>Takes the receipt of work that a worker could not deserialize. The work is rejected only when no other worker is left.</summary>
    public bool TryPassOn(ItemKey receipt, Outcome outcome)
    {
        if (outcome is not { State: QueueState.Rejected, Cause: RejectionCause.Content })
            return false;
        if (_outbox.Table.Find(receipt.Id) is not { IsWork: true, State: QueueState.Waiting } message || message.Id != receipt.Id)
            return false;
        if (Backlog.QueueOf(message) is not { } queue)
            return false;

        queue.Unreadable.TryAdd(message, (outcome, []));
        if (_workers.Find(receipt.From) is { } worker)
            queue.Unreadable[message].Workers.Add((worker, worker.Version));
        Assignments.OnUnreadable(message, receipt.From, outcome.Reason);
        Backlog.Wake(queue);
        return true;
    }

    // A suspended message returns to its worker, and a failed one goes to another worker if possible.
    private static bool Suits(OutgoingMessage message, Worker worker, WorkQueue queue, List<WorkerSlots> available)
    {
        if (message.IsSuspended && available.Exists(slots => slots.Worker.Id == message.Worker))
            return message.Worker == worker.Id;

        return message.Worker != worker.Id || !available.Exists(other => other.Worker != worker && queue.IsAlternative(other.Worker, message));
    }

    private void OnAdded(OutgoingMessage message, bool isOld)
    {
        if (!message.IsWork)
            return;

        if (message.Terms.HasFlag(DeliveryTerms.Unknown))
            message.Terms = ReadTerms(message);
        if (!Backlog.Add(message))
            return;

        if (!isOld)
        {
            Backlog.MakeReady(message, message.NotBefore.Left(_context.Now));
            return;
        }

        // A worker may still be running it, or have finished it while this peer was away.
        if (message is { Worker: not null, NotBefore.At: 0, Outcome.Attempts: > 0 })
            Assignments.Suspend(message);
        _loaded.Add(message);
        if (_loaded.Count == 1)
            _context.WhenSettled(MaxCatchUpWait, ReleaseLoaded);
    }

    private void ReleaseLoaded()
    {
        foreach (OutgoingMessage message in _loaded.Where(message => !Assignments.Contains(message)))
            Backlog.MakeReady(message, message.NotBefore.Left(_context.Now));
        _loaded.Clear();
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
        if (!message.IsWork)
            return;

        Assignments.OnFinished(message);
        Backlog.Remove(message);
        Progressed?.Invoke();
    }

    private void Dispatch(WorkQueue queue)
    {
        MonotonicTime now = _context.Clock.Now;
        RejectUnreadable(queue);
        if (queue.HasReady)
            AssignReady(queue, now);

        // This queue may have been woken for a slot that it has not used.
        Backlog.Wake([.. queue.Candidates?.SelectMany(slots => slots.TakeWaiting()) ?? []]);
        if (!queue.HasReady)
            return;

        List<WorkerSlots> candidates = _workers.CandidatesOf(queue);
        candidates.ForEach(slots => slots.Await(queue));
        IEnumerable<MonotonicTime> wakeTimes = candidates.SelectMany(slots => queue.WakeTimesOf(slots.Worker).Append(slots.RetriesYieldUntil));
        if (wakeTimes.Min(time => time > now ? time : (MonotonicTime?)null) is { } next)
            Backlog.WakeAfter(queue, next - now);
    }

    private void RejectUnreadable(WorkQueue queue)
    {
        if (queue.Unreadable.Count == 0 || _loaded.Count > 0 || _workers.CandidatesOf(queue) is not [_, ..] candidates)
            return;

        foreach ((OutgoingMessage message, (Outcome outcome, _)) in queue.Unreadable.ToArray())
        {
            bool isUnreadable = candidates.TrueForAll(slots => queue.IsUnreadable(message, slots.Worker) || queue.IsRefusedBy(slots.Worker));
            if (!isUnreadable || Assignments.Contains(message))
                continue;

            // Its successors would overtake a rejected message, so ordered work waits for a worker that can read it.
            if (message.IsOrdered)
                _receivers.OnBlocksChanged();
            else
                _outbox.Finish(message, outcome);
        }
    }

    private void AssignReady(WorkQueue queue, MonotonicTime now)
    {
        List<WorkerSlots> available = _workers.CandidatesOf(queue).FindAll(slots => queue.AvailableAt(slots.Worker) <= now);
        Func<OutgoingMessage, Worker, bool> suits = (message, worker) =>
            !_outbox.Window.Lanes.HoldsBack(message) && Suits(message, worker, queue, available);

        while (queue.HasReady && !Backlog.IsPaused(queue))
        {
            WorkerSlots? leastLoaded = null;
            OutgoingMessage? next = null;
            foreach (WorkerSlots slots in available)
            {
                if (!slots.HasRoom || !slots.IsLessLoadedThan(leastLoaded) || queue.NextFor(slots, now, suits) is not { } message)
                    continue;

                leastLoaded = slots;
                next = message;
            }

            if (leastLoaded is null || next is null)
                return;

            Assignments.Assign(queue, next, leastLoaded);
        }
    }
}
