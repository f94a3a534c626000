namespace PeerPigeon.Actors.Common;

/// <summary>The outcome of a topic message or a request.</summary>
internal enum MessagingEvent
{
    Published,
    Delivered,
    Missed,
    Dropped,
    Answered,
    Failed,
    FailedOver,
    Served,
    Retransmitted,
}

/// <summary>Thread-safe counters of <see cref="MessagingEvent"/>.</summary>
internal sealed class MessagingCounters
{
    private readonly long[] _counts = new long[Enum.GetValues<MessagingEvent>().Length];

    public long this[MessagingEvent what] => Interlocked.Read(ref _counts[(int)what]);

    public void Add(MessagingEvent what, long count) => Interlocked.Add(ref _counts[(int)what], count);
}
