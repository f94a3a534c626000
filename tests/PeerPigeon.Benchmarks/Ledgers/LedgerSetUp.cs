namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>How a pair differs from booking the sales in turn, at the isolation level <c>ReadCommitted</c>.</summary>
[Flags]
internal enum LedgerSetUp
{
    None = 0,

    /// <summary>Up to 64 sales are booked at once.</summary>
    Parallel = 1,

    /// <summary>Our inbox has its default level.</summary>
    Serializable = 2,

    /// <summary>Wolverine's receiver polls its queue every 50 ms, instead of being notified.</summary>
    Polls = 4,
}
