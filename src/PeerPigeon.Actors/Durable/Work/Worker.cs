using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A member to which this peer assigns work.</summary>
internal sealed class Worker(PeerId id, string publicKey)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private const int WindowBytes = 256 * 1024, MinBytesPerSecond = 2000;

    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(25), MaxAvoidance = TimeSpan.FromHours(4);

    private readonly Dictionary<(string Pattern, string? Subscriber), WorkerSlots> _slots = [];
    private readonly LinkedList<Assignment> _assignments = [];
    private long _bytesOnLine;
    private int _silences, _suspects;

    public PeerId Id => id;

    public string PublicKey => publicKey;

    /// <summary>The version of its profile.</summary>
    public long Version { get; set; }

    public IReadOnlyCollection<Assignment> Assignments => _assignments;

    public MonotonicTime AssignedAt { get; private set; } = MonotonicTime.Start;

    public MonotonicTime LastActivity { get; private set; } = MonotonicTime.Start;

    public MonotonicTime AvoidedUntil { get; private set; }

    /// <summary>Whether it has sent a report, and so has this peer's key.</summary>
    public bool HasAnswered { get; set; }

    /// <summary>Whether its next check is scheduled.</summary>
    public bool IsWatched { get; set; }

    /// <summary>Fires at or before the first <see cref="Assignment.DueAt"/>.</summary>
    public Deadline? Timer { get; set; }

    /// <summary>The number of queues that wait for its slots.</summary>
    public int WaitingQueues { get; set; }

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
        bool isBusy = now - sendingAt < CheckInterval;
        IEnumerable<Assignment> sent = isBusy ? _assignments.Reverse().SkipWhile(one => !one.HasArrived).Reverse() : _assignments;
        return [.. sent.Where(one => !one.HasArrived && now - one.SentAt >= AnswerTimeout)];
    }

    public void Add(Assignment assignment)
    {
        AssignedAt = assignment.SentAt;
        LastActivity = _assignments.Count == 0 ? assignment.SentAt : LastActivity;
        assignment.Node = _assignments.AddLast(assignment);
        Count(assignment, 1);
    }

    public void OnArrived(Assignment assignment)
    {
        _bytesOnLine -= assignment.HasArrived ? 0 : assignment.Size;
        assignment.HasArrived = true;
    }

    public void Remove(Assignment assignment)
    {
        _assignments.Remove(assignment.Node!);
        Count(assignment, -1);
    }

    /// <summary>Takes the queues that were waiting for room.</summary>
    public WorkQueue[] TakeWaiting() => [.. _slots.Values.SelectMany(slots => slots.TakeWaiting())];

    private void Count(Assignment assignment, int sign)
    {
        assignment.Slots.Load += sign;
        assignment.Slots.Retries += assignment.IsRetry ? sign : 0;
        _suspects += assignment.IsSuspect ? sign : 0;
        _bytesOnLine += assignment.HasArrived ? 0 : sign * assignment.Size;
    }
}
