using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The work with one selection and topic. It chooses the next message for a worker.</summary>
/// <param name="order">The waiting work of the selection, on all topics.</param>
internal sealed class WorkQueue(To to, string topic, MessageOrder<OutgoingMessage> order)
{
    // How many messages a worker that has failed them may pass. A broken worker spoils an attempt of no more than these.
    private const int Lookahead = 16;

    private const int ProbeLookahead = 1024;

    // In the order of their ids, old jobs that keep failing would take every turn from later retries.
    private static readonly Comparer<OutgoingMessage> ByDueTime = Comparer<OutgoingMessage>.Create((left, right) =>
        left.NotBefore.At == right.NotBefore.At ? OutgoingMessage.InOrder.Compare(left, right) : left.NotBefore.At.CompareTo(right.NotBefore.At));

    // An announced pattern may be wider than the worker's handlers, or its receiver may not take durable messages.
    private readonly Dictionary<PeerIdentity, (long Version, int Count, MonotonicTime Until)> _declined = [];

    // First attempts back off separately, so a few messages that always fail do not delay new ones.
    private readonly Dictionary<PeerIdentity, (Worker Worker, long Version, FailureStreak Fresh, FailureStreak All)> _streaks = [];

    // The messages that are ready to be assigned.
    private readonly SortedSet<OutgoingMessage> _fresh = new(OutgoingMessage.InOrder), _failed = new(ByDueTime);
    private readonly SortedSet<OutgoingMessage> _suspects = new(OutgoingMessage.InOrder);

    public To To => to;

    public string Topic => topic;

    public MessageOrder<OutgoingMessage> Order => order;

    public bool HasReady => _fresh.Count + _failed.Count + _suspects.Count > 0;

    public bool HasFirstAttempts => _fresh.Count > 0;

    /// <summary>Since when the front of the queue has been due, on the wall clock; null if nothing is ready.</summary>
    public long? DueSince => ((OutgoingMessage?[])[_fresh.Min, _failed.Min, _suspects.Min])
        .Min(front => front is null ? (long?)null : Math.Max(front.EnqueuedAt, front.NotBefore.At));

    /// <summary>The messages that some workers could not deserialize. A worker that has restarted or changed its receivers tries again.</summary>
    public Dictionary<OutgoingMessage, (Outcome Outcome, HashSet<(Worker, long Version)> Workers)> Unreadable { get; } = [];

    /// <summary>Null until they have been looked up again.</summary>
    public List<WorkerSlots>? Candidates { get; set; }

    /// <summary>Whether it had candidates when they were last looked up; null before that.</summary>
    public bool? HasWorker { get; set; }

    /// <summary>Whether this peer would be a candidate if it had a receiver.</summary>
    public bool SelectsSelf { get; set; }

    /// <summary>Since when members with its role or tag have been online, although none of them handles its topic.</summary>
    public MonotonicTime? UnhandledSince { get; set; }

    /// <summary>The last worker that has given a reason for declining this work.</summary>
    public (Worker Worker, string Reason)? Refusal { get; set; }

    /// <summary>The number of its messages that are ready, assigned or delayed.</summary>
    public int Waiting { get; set; }

    public bool IsDue { get; set; }

    public void AddReady(OutgoingMessage message)
    {
        RemoveReady(message);
        if (WorkerLosses.IsSuspect(message))
            _suspects.Add(message);
        else
            (WorkerLosses.IsRetry(message) ? _failed : _fresh).Add(message);
    }

    public bool RemoveReady(OutgoingMessage message) => _fresh.Remove(message) || _failed.Remove(message) || _suspects.Remove(message);

    /// <summary>The next message for a worker. One that keeps failing gets a single message after each backoff.</summary>
    public OutgoingMessage? NextFor(WorkerSlots slots, MonotonicTime now, Func<OutgoingMessage, Worker, bool> suits)
    {
        bool hasFailures = _failed.Count + _suspects.Count + _streaks.Count + Unreadable.Count > 0;
        OutgoingMessage? first = hasFailures ? null : _fresh.Min;
        return first is not null && order.Allows(first) && suits(first, slots.Worker) ? first : Search(slots, now, suits);
    }

    /// <summary>Whether a message that has failed elsewhere has a better chance at this worker.</summary>
    public bool IsAlternative(Worker worker, OutgoingMessage message) =>
        StreaksOf(worker).All is not { IsBackingOff: true } && !IsUnreadable(message, worker);

    /// <summary>Whether first attempts keep failing at a worker.</summary>
    public bool IsBackingOff(Worker worker) => StreaksOf(worker).Fresh is { IsBackingOff: true };

    public MonotonicTime AvailableAt(Worker worker) => MonotonicTime.Later(DeclinesOf(worker).Until, worker.AvoidedUntil);

    /// <summary>The times at which a worker may get more than it does now.</summary>
    public MonotonicTime[] WakeTimesOf(Worker worker) =>
        StreaksOf(worker) is ({ } fresh, { } all) ? [AvailableAt(worker), fresh.Until, all.Until] : [AvailableAt(worker)];

    /// <summary>Whether a worker has repeatedly had no receiver for this work.</summary>
    public bool IsRefusedBy(Worker worker) => DeclinesOf(worker).Count > RetryPolicy.PersistentFailures;

    public void OnAssigned(Worker worker, bool isFirstAttempt, MonotonicTime now) =>
        (isFirstAttempt ? StreaksOf(worker).Fresh : StreaksOf(worker).All)?.OnAssigned(now);

    public void OnAccepted(PeerId worker) => _declined.Remove(worker);

    /// <param name="busyFor">For how long to avoid a worker that is merely busy; otherwise null.</param>
    public void OnDeclined(Worker worker, MonotonicTime now, TimeSpan? busyFor)
    {
        (_, int count, MonotonicTime until) = DeclinesOf(worker);
        if (until <= now)
            _declined[worker.Id] = (worker.Version, busyFor is null ? count + 1 : 0, now + (busyFor ?? Worker.Avoidance(count + 1)));
    }

    public void OnFailed(Assignment assignment, bool isFirstAttempt, MonotonicTime now)
    {
        Worker worker = assignment.Worker;
        if (StreaksOf(worker).All is null)
            _streaks[worker.Id] = (worker, worker.Version, new FailureStreak(), new FailureStreak());
        (_, _, FailureStreak fresh, FailureStreak all) = _streaks[worker.Id];
        all.OnFailed(assignment.SentAt, now);
        if (isFirstAttempt)
            fresh.OnFailed(assignment.SentAt, now);
    }

    /// <summary>A message has ended at a worker, which ends its backoff.</summary>
    public void OnProgress(Worker worker)
    {
        _streaks.Remove(worker.Id);
        _declined.Remove(worker.Id);
    }

    public bool IsUnreadable(OutgoingMessage message, Worker worker) =>
        Unreadable.TryGetValue(message, out var tried) && tried.Workers.Contains((worker, worker.Version));

    private OutgoingMessage? Search(WorkerSlots slots, MonotonicTime now, Func<OutgoingMessage, Worker, bool> suits)
    {
        Worker worker = slots.Worker;
        (FailureStreak? fresh, FailureStreak? all) = StreaksOf(worker);
        IEnumerable<OutgoingMessage> First(IEnumerable<OutgoingMessage> messages, int count = Lookahead) =>
            messages.Where(message => !IsUnreadable(message, worker)).Take(count);

        // Probes vary, because the messages at the front may be the reason for the failures.
        IEnumerable<OutgoingMessage> failed = all switch
        {
            not { IsBackingOff: true } => First(_failed),
            _ when all.Until > now => [],
            _ when all.Probes % 2 == 0 => First(_failed),
            _ => First(_failed.Reverse(), ProbeLookahead).OrderBy(message => message.Outcome.Attempts).Concat(First(_failed)),
        };
        IEnumerable<OutgoingMessage> untried = fresh switch
        {
            not { IsBackingOff: true } => First(_fresh),
            _ when fresh.Until > now => [],
            _ => First(_fresh.Reverse()).Concat(First(_fresh)),
        };
        IEnumerable<OutgoingMessage> retries = worker.RunsSuspect ? failed : First(_suspects).Concat(failed);
        OutgoingMessage? FirstAllowed(IEnumerable<OutgoingMessage> messages) =>
            messages.FirstOrDefault(message => order.Allows(message) && suits(message, worker));

        if (slots.OwesRetries(now))
            return FirstAllowed(retries.Concat(untried));
        if (FirstAllowed(untried) is { } firstAttempt)
            return firstAttempt;
        if (slots.HasSpareForRetries(this))
            return FirstAllowed(retries);
        slots.DeferRetries(this);
        return null;
    }

    // A worker that has restarted or changed its receivers starts afresh.
    private (FailureStreak? Fresh, FailureStreak? All) StreaksOf(Worker worker) =>
        _streaks.TryGetValue(worker.Id, out var streaks) && streaks.Worker == worker && streaks.Version == worker.Version
            ? (streaks.Fresh, streaks.All)
            : default;

    private (long Version, int Count, MonotonicTime Until) DeclinesOf(Worker worker)
    {
        var declines = _declined.GetValueOrDefault(worker.Id);
        return declines.Version == worker.Version ? declines : default;
    }

    /// <summary>Consecutive failures of a queue at one worker, as in a circuit breaker.</summary>
    private sealed class FailureStreak
    {
        private int _failures, _rounds;
        private MonotonicTime _failedAt;

        public bool IsBackingOff => _rounds > 0;

        public MonotonicTime Until { get; private set; }

        public int Probes { get; private set; }

        public void OnAssigned(MonotonicTime now)
        {
            if (IsBackingOff)
            {
                Until = now + RetryPolicy.Backoff(_rounds);
                Probes++;
            }
        }

        // Messages that were running together have failed for one reason, and double the delay once.
        public void OnFailed(MonotonicTime sentAt, MonotonicTime now)
        {
            _failures++;
            if (_failures < RetryPolicy.PersistentFailures || (IsBackingOff && sentAt <= _failedAt))
                return;
            _rounds++;
            _failedAt = now;
            Until = now + RetryPolicy.Backoff(_rounds);
        }
    }
}
