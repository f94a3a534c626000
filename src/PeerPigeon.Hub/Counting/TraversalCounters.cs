namespace PeerPigeon.Hub;

/// <summary>Why the relay dropped a frame.</summary>
internal enum RelayDrop
{
    /// <summary>The other end of the channel is not bound, or not yet.</summary>
    NoReceiver,

    /// <summary>The receiver's queue is full.</summary>
    SlowReceiver,

    /// <summary>The window to another process of the cluster is full.</summary>
    ClusterWindow,
}

/// <summary>The counters of the hub's STUN server and relay. Thread-safe.</summary>
internal sealed class TraversalCounters
{
    public static readonly (RelayDrop Reason, string Name)[] DropReasons =
        [(RelayDrop.NoReceiver, "no_receiver"), (RelayDrop.SlowReceiver, "slow_receiver"), (RelayDrop.ClusterWindow, "cluster_window")];

    private readonly long[] _dropped = new long[DropReasons.Length];
    private long _relayConnections;
    private long _relayBytes;
    private long _relayThrottled;
    private long _stunResponses;

    public long RelayConnections => Volatile.Read(ref _relayConnections);

    /// <summary>Bytes of data frames passed to their receivers.</summary>
    public long RelayBytes => Volatile.Read(ref _relayBytes);

    /// <summary>Frames that waited for a rate limit.</summary>
    public long RelayThrottled => Volatile.Read(ref _relayThrottled);

    public long StunResponses => Volatile.Read(ref _stunResponses);

    public long Dropped(RelayDrop reason) => Volatile.Read(ref _dropped[(int)reason]);

    public void AddRelayConnections(int more) => Interlocked.Add(ref _relayConnections, more);

    public void AddRelayBytes(int bytes) => Interlocked.Add(ref _relayBytes, bytes);

    public void AddRelayThrottled() => Interlocked.Increment(ref _relayThrottled);

    public void AddStunResponse() => Interlocked.Increment(ref _stunResponses);

    public void Drop(RelayDrop reason) => Interlocked.Increment(ref _dropped[(int)reason]);
}
