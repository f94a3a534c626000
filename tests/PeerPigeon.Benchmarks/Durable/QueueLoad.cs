namespace PeerPigeon.Benchmarks;

/// <summary>How messages are sent and handled. All but the first two go to a batch handler.</summary>
internal enum QueueLoad
{
    Ordered,
    Work,
    Batched,
    OneCaller,
    Lists,
    Keyed,
    BatchedWork,
    Event,
}
