using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The usage of the queues, whose ages go on growing after the measurement.</summary>
internal sealed class MeasuredUsage(QueueUsage usage, ScopedClock clock)
{
    private readonly MonotonicTime _measuredAt = clock.Now;

    /// <summary>The usage, with ages as of now.</summary>
    public QueueUsage Read()
    {
        TimeSpan elapsed = clock.Now - _measuredAt;
        return usage with
        {
            Outgoing = Aged(usage.Outgoing),
            Incoming = Aged(usage.Incoming),
            Custody = Aged(usage.Custody),
            Subscribers = [.. usage.Subscribers.Select(subscriber => subscriber with { OldestAge = subscriber.OldestAge + elapsed })],
            Blocked = [.. usage.Blocked.Select(topic => topic with { OldestAge = topic.OldestAge + elapsed })],
        };

        QueueDepth[] Aged(IReadOnlyList<QueueDepth> depths) => [.. depths.Select(depth => depth with { OldestAge = depth.OldestAge + elapsed })];
    }
}
