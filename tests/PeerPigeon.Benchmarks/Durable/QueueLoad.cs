namespace PeerPigeon.Benchmarks;

/// <summary>How messages are sent and handled. Those from <see cref="Batched"/> on go to a batch handler.</summary>
internal enum QueueLoad
{
    Ordered,
    Work,
    FailingWork,
    KeyedWork,
    LargeWork,
    WorkWithOwnTopics,
    Batched,
    OneCaller,
    Lists,
    Keyed,
    BatchedWork,
    Event,
    WideEvent,
}
