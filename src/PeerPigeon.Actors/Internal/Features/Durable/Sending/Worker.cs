using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>A member to which this peer assigns work.</summary>
internal sealed class Worker(PeerId id, string publicKey)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private const int MaxWindow = 256, WindowBytes = 256 * 1024, MinBytesPerSecond = 2000;

    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(25), MaxAvoidance = TimeSpan.FromHours(4);

    private readonly Dictionary<(string Pattern, string? Subscriber), WorkerSlots> _slots = [];
    private readonly List<Assignment> _assignments = [];
    private long _bytesOnLine;
    private int _silences, _suspects;

    public PeerId Id => id;

    public string PublicKey => publicKey;

    /// <summary>The version of its profile.</summary>
    public long Version { get; set; }

    public IReadOnlyList<Assignment> Assignments => _assignments;

    public MonotonicTime AssignedAt { get; private set; } = MonotonicTime.Start;

    public MonotonicTime LastActivity { get; private set; } = MonotonicTime.Start;

    public MonotonicTime AvoidedUntil { get; private set; }

    /// <summary>Whether so much is on its way that more would only wait on the line.</summary>
    public bool IsLineFull => _bytesOnLine >= WindowBytes;

    /// <summary>Whether it has a message that may have ended a worker before.</summary>
    public bool RunsSuspect => _suspects > 0;

    private TimeSpan AnswerTimeout => SilenceTimeout + TimeSpan.FromSeconds((double)_bytesOnLine / MinBytesPerSecond);

    /// <summary>One second, doubling up to hours.</summary>
    public static TimeSpan Avoidance(int failures) => TimeSpan.FromSeconds(Math.Min(Math.Pow(2, failures - 1), MaxAvoidance.TotalSeconds));

    public WorkerSlots SlotsFor(string pattern, string? subscriber)
    {
        if (!_slots.TryGetValue((pattern, subscriber), out WorkerSlots? slots))
        {
            slots = new(this);
            _slots[(pattern, subscriber)] = slots;
        }

        return slots;
    }

    public void OnActivity(MonotonicTime now)
    {
        LastActivity = now;
        _silences = 0;
    }

    /// <summary>Returns whether its assignments are overdue, and then avoids it for a while.</summary>
    public bool HasFallenSilent(MonotonicTime now)
    {
        if (now - LastActivity < AnswerTimeout)
            return false;
        _silences++;
        AvoidedUntil = now + SilenceTimeout + Avoidance(_silences);
        return true;
    }

    /// <summary>The assignments that it has not answered although it answers other packets, so that they must have been lost.</summary>
    public Assignment[] FindLost(MonotonicTime now, MonotonicTime sendingAt)
    {
        // While the session is busy, those behind the last answered one may still be on the line.
        int sent = now - sendingAt < CheckInterval ? _assignments.FindLastIndex(one => one.HasArrived) : _assignments.Count;
        return [.. _assignments.Take(sent).Where(one => !one.HasArrived && now - one.SentAt >= AnswerTimeout)];
    }

    public void Add(Assignment assignment, MonotonicTime now)
    {
        AssignedAt = now;
        LastActivity = _assignments.Count == 0 ? now : LastActivity;
        _assignments.Add(assignment);
        Count(assignment, 1);
    }

    /// <returns>The queues that were waiting for room.</returns>
    public IEnumerable<WorkQueue> OnArrived(Assignment assignment, int concurrency)
    {
        _bytesOnLine -= assignment.HasArrived ? 0 : assignment.Message.BodySize;
        assignment.HasArrived = true;
        assignment.Slots.Window = concurrency > 0 ? Math.Min(concurrency, MaxWindow) : assignment.Slots.Window;
        return TakeWaiting();
    }

    /// <inheritdoc cref="OnArrived" />
    public IEnumerable<WorkQueue> Remove(Assignment assignment, MonotonicTime now)
    {
        if (assignment.IsRetry)
            assignment.Slots.OnRetryEnded(assignment.SentAt, now);
        _assignments.Remove(assignment);
        Count(assignment, -1);
        return [.. TakeWaiting(), .. assignment.Slots.TakeDeferred()];
    }

    private void Count(Assignment assignment, int sign)
    {
        assignment.Slots.Load += sign;
        assignment.Slots.Retries += assignment.IsRetry ? sign : 0;
        _suspects += assignment.IsSuspect ? sign : 0;
        _bytesOnLine += assignment.HasArrived ? 0 : sign * assignment.Message.BodySize;
    }

    private WorkQueue[] TakeWaiting() => [.. _slots.Values.SelectMany(slots => slots.TakeWaiting())];
}

/// <summary>The capacity of one handler or subscription of a worker. It is one message until the worker has reported its concurrency.</summary>
internal sealed class WorkerSlots(Worker worker)
{
    private readonly Queue<WorkQueue> _waiting = [];
    private readonly HashSet<WorkQueue> _isWaiting = [];
    private readonly List<WorkQueue> _deferred = [];

    public Worker Worker => worker;

    /// <summary>The subscriber or the subscription group of the receiver, if it has one.</summary>
    public string? Group { get; set; }

    public int Window { get; set; } = 1;

    public int Load { get; set; }

    /// <summary>The part of the load that has had an attempt before.</summary>
    public int Retries { get; set; }

    /// <summary>With too few slots to divide, retries get their share of the time instead.</summary>
    public MonotonicTime RetriesYieldUntil { get; private set; }

    public bool HasRoom => Load < Window && !worker.IsLineFull;

    /// <summary>With equal loads, the worker that has waited longer for an assignment comes first.</summary>
    public bool IsLessLoadedThan(WorkerSlots? other) =>
        other is null || (Load, worker.AssignedAt).CompareTo((other.Load, other.Worker.AssignedAt)) < 0;

    /// <summary>Whether retries have less than their share, so that they go before first attempts.</summary>
    public bool OwesRetries(MonotonicTime now) => Retries < RetryPolicy.RetryShareOf(Window) || (Retries == 0 && now >= RetriesYieldUntil);

    public void OnRetryEnded(MonotonicTime sentAt, MonotonicTime now) =>
        RetriesYieldUntil = now + ((now - sentAt) * (RetryPolicy.RetryShareDivisor - 1));

    /// <summary>Whether a queue may start a retry beyond their share. Some slots stay free, or new work would wait for a slow retry to end.</summary>
    public bool HasSpareForRetries(WorkQueue queue)
    {
        int reserve = Math.Min(Math.Max(RetryPolicy.RetryShareOf(Window), 1), Window - 1);
        return Retries < Window - reserve && !_waiting.Any(other => other != queue && other.HasFirstAttempts);
    }

    /// <summary>Wakes a queue when the next assignment ends. Waking it for the free slot would only make it decline that again.</summary>
    public void DeferRetries(WorkQueue queue)
    {
        if (!_deferred.Contains(queue))
            _deferred.Add(queue);
    }

    public WorkQueue[] TakeDeferred()
    {
        WorkQueue[] deferred = [.. _deferred];
        _deferred.Clear();
        return deferred;
    }

    public void Await(WorkQueue queue)
    {
        if (!HasRoom && _isWaiting.Add(queue))
            _waiting.Enqueue(queue);
    }

    /// <summary>Takes one waiting queue for each free slot, so that topics take turns.</summary>
    public IEnumerable<WorkQueue> TakeWaiting()
    {
        for (int free = HasRoom ? Window - Load : 0; free > 0 && _waiting.TryDequeue(out WorkQueue? queue);)
        {
            _isWaiting.Remove(queue);
            free -= queue.HasReady ? 1 : 0;
            yield return queue;
        }
    }
}

/// <summary>A message that a worker has been given.</summary>
internal sealed class Assignment(OutgoingMessage message, WorkQueue queue, WorkerSlots slots, MonotonicTime sentAt)
{
    public OutgoingMessage Message => message;

    public WorkQueue Queue => queue;

    public WorkerSlots Slots => slots;

    public Worker Worker => slots.Worker;

    public MonotonicTime SentAt => sentAt;

    public bool IsRetry { get; } = WorkerLosses.IsRetry(message);

    public bool IsSuspect { get; } = WorkerLosses.IsSuspect(message);

    public bool HasArrived { get; set; }

    public bool HasStarted { get; set; }

    /// <summary>The end of its wait at the worker, and then of its run.</summary>
    public Deadline? Timer { get; set; }
}
