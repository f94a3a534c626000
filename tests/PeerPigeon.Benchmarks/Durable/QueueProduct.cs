namespace PeerPigeon.Benchmarks;

/// <summary>A durable queue with its settings. Each has its own processes.</summary>
internal enum QueueProduct
{
    Unflushed,
    Flushed,
    WithCustodian,
    EntityFramework,
    JetStream,
    JetStreamOnePending,
    JetStreamMatched,
}
