using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks for one publisher's numbered messages that received plus missed equals published at every subscription, at each message that it receives.
/// </summary>
internal sealed class TopicsAccounted(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    // A subscription also covers what was published while its announcement was in transit. On a slow line that takes seconds.
    private static readonly TimeSpan MaxHeadStart = TimeSpan.FromSeconds(5);

    private readonly List<DateTimeOffset> _publishedAt = [];

    public int Published => _publishedAt.Count;

    public long Received { get; private set; }

    public long MissedTotal { get; private set; }

    /// <summary>Registers a message that is about to be published, and returns its number.</summary>
    public int Publish()
    {
        _publishedAt.Add(Now);
        return _publishedAt.Count - 1;
    }

    /// <summary>Registers a subscription that opens now, and returns the receiver of its messages.</summary>
    public Action<TopicMessage<ServicePayload>> Open(string name)
    {
        int latest = Published;
        int earliest = _publishedAt.FindLastIndex(time => time < Now - MaxHeadStart) + 1;
        long? next = null;
        return message =>
        {
            long number = message.Value.Number, accounted = number - message.Missed;
            if (next is null ? accounted < earliest || accounted > latest : accounted != next)
                Report(name, $"{name} received #{number} with {message.Missed} missed, but expected #{next ?? latest}");
            next = number + 1;
            Received = Received + 1;
            MissedTotal = MissedTotal + message.Missed;
        };
    }
}
