using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts and orders the jobs for one selection of work, for one subscriber, or the open parts of events.</summary>
/// <param name="to">The selection or the subscriber.</param>
/// <param name="number">Differs from that of the other consumers.</param>
/// <param name="meter">Counts its bytes in the quota.</param>
internal sealed class Consumer(To to, int number, OutgoingQuota.Meter meter)
{
    public To To => to;

    public int Number => number;

    public OutgoingQuota.Meter Meter => meter;

    public QueueCounts Counts { get; } = new();

    /// <summary>The waiting jobs that are due.</summary>
    public JobSet Unfinished { get; } = new();

    /// <summary>Those of them with <see cref="CallOptions.StrictOrder"/>.</summary>
    public JobSet Strict { get; } = new();

    /// <summary>The waiting jobs that are not due, by their due time.</summary>
    public JobSet Scheduled { get; } = new();

    public KeyOrder Keys { get; } = new();

    /// <summary>While it is not 0, none of its jobs is assigned.</summary>
    public int Pauses { get; set; }

    /// <summary>Whether the <see cref="ConsumerTable"/> has dropped it, because it was idle.</summary>
    public bool IsForgotten { get; set; }

    /// <summary>Whether a job may start. A strict one neither overtakes another nor is overtaken.</summary>
    public bool Allows(JobPosition position) => Strict.First is not { } strict || position < strict || position == Unfinished.First;
}

/// <summary>The consumers of this peer's work and events.</summary>
internal sealed class ConsumerTable(OutgoingQuota quota, SegmentStore segments)
{
    private const int MaxIdle = 4096;

    private readonly Dictionary<To, Consumer> _consumers = [];
    private int _lastNumber;

    public IReadOnlyCollection<Consumer> All => _consumers.Values;

    /// <summary>The consumer of the open parts. Its meter also counts the contents of all events.</summary>
    public Consumer Open => field ??= Get(To.Subscribers);

    public Consumer? Find(To to) => _consumers.GetValueOrDefault(to);

    public Consumer Get(To to)
    {
        if (_consumers.TryGetValue(to, out Consumer? consumer))
            return consumer;
        if (_consumers.Count >= MaxIdle && All.FirstOrDefault(MayForget) is { } idle)
            idle.IsForgotten = _consumers.Remove(idle.To);
        return _consumers[to] = new(to, ++_lastNumber, quota.MeterOf(to));
    }

    public Consumer Of(Progress progress) => progress.Consumer is { IsForgotten: false } known ? known : progress.Consumer = Get(progress.To);

    /// <summary>A job that exists.</summary>
    public Job JobAt(Consumer consumer, JobPosition position) => new(FindIn(segments.Get(position.Row), consumer)!, position.Index);

    /// <returns>Null if it no longer exists.</returns>
    public Job? FindJob(Consumer consumer, JobPosition position) =>
        segments.Find(position.Row) is { } segment && new Job(FindIn(segment, consumer)!, position.Index) is { Exists: true } job ? job : null;

    public Progress? FindIn(LogSegment segment, Consumer consumer)
    {
        foreach (Progress progress in CollectionsMarshal.AsSpan(segment.Consumers))
        {
            if (progress.Consumer == consumer || (progress.Consumer is not { IsForgotten: false } && Of(progress) == consumer))
                return progress;
        }

        return null;
    }

    /// <summary>When its oldest due job was enqueued; null if it has none.</summary>
    public long? OldestOf(Consumer consumer) => consumer.Unfinished.First is { } first ? JobAt(consumer, first).EnqueuedAt : null;

    private static bool MayForget(Consumer consumer) => consumer is { Counts.IsIdle: true, Pauses: 0 } && consumer.To != To.Subscribers;
}
