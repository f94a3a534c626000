using System.Collections.Concurrent;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// The hub's relay: forwards frames between the two ends of a channel. It has its own connections and uses no actor of the hub, so its traffic
/// never queues in front of signalling. Thread-safe.
/// </summary>
internal sealed class RelayServer : IDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<RelayEnd, RelaySession> _ends = new();
    private readonly HashSet<RelaySession> _sessions = [];
    private readonly Lock _gate = new();
    private readonly ITimer _sweepTimer;
    private volatile bool _isCongested;
    private bool _isSweeping;
    private bool _isDisposed;

    public RelayServer(RelaySettings settings, bool limitsOwnMachine, HubCounters counters, HubMemory memory, TimeProvider time)
    {
        Counters = counters;
        Memory = memory;
        Time = time;
        Clock = new(time);
        Limiter = new(settings, limitsOwnMachine);
        _sweepTimer = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public RelayLimiter Limiter { get; }

    public HubCounters Counters { get; }

    public HubMemory Memory { get; }

    public TimeProvider Time { get; }

    public MonotonicClock Clock { get; }

    /// <summary>Null in a hub of one process. Set before the first connection.</summary>
    public IRelayCluster? Cluster { get; set; }

    /// <summary>Serves one connection until it is closed.</summary>
    public async Task ServeAsync(RelaySession session)
    {
        lock (_gate)
        {
            _sessions.Add(session);
            if (_isDisposed)
                session.Close(1000, "Server shutting down");
            else
                ScheduleSweep();
        }

        Counters.Traversal.AddRelayConnections(1);
        try
        {
            await session.RunAsync();
        }
        finally
        {
            Counters.Traversal.AddRelayConnections(-1);
            lock (_gate)
                _sessions.Remove(session);
        }
    }

    public bool IsBound(RelayEnd end) => _ends.ContainsKey(end);

    public bool IsBoundTo(RelayEnd end, RelaySession session) => _ends.GetValueOrDefault(end) == session;

    /// <summary>Binds an end. It replaces an earlier connection of the same peer, which the hub may not have found dead yet.</summary>
    public void Bind(RelayEnd end, RelaySession session)
    {
        _ends[end] = session;
        Cluster?.OnBound(end);
    }

    public void Unbind(RelayEnd end, RelaySession session)
    {
        if (_ends.TryRemove(KeyValuePair.Create(end, session)))
            Cluster?.OnUnbound(end);
    }

    /// <summary>The end was bound at another process.</summary>
    public void Evict(RelayEnd end) => _ends.TryRemove(end, out _);

    /// <summary>Forwards a data frame of a local sender.</summary>
    public void Forward(RelayEnd to, ReadOnlyMemory<byte> frame)
    {
        if (Cluster is { } cluster && !IsBound(to))
            cluster.Forward(to, frame);
        else
            Deliver(to, frame);
    }

    /// <summary>Gives a data frame to a local receiver, or drops it.</summary>
    public void Deliver(RelayEnd to, ReadOnlyMemory<byte> frame)
    {
        if (!_ends.TryGetValue(to, out RelaySession? receiver))
            Counters.Traversal.Drop(RelayDrop.NoReceiver);
        else if ((_isCongested && receiver.QueuedBytes > RelayFrame.MaxBytes) || !receiver.TrySend(frame))
            Counters.Traversal.Drop(RelayDrop.SlowReceiver);
        else
            Counters.Traversal.AddRelayBytes(frame.Length);
    }

    /// <summary>Closes every connection, including any that open later.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _sweepTimer.Dispose();
            foreach (RelaySession session in _sessions.ToArray())
                session.Close(1000, "Server shutting down");
        }
    }

    private void ScheduleSweep()
    {
        if (!_isSweeping)
            _isSweeping = _sweepTimer.Change(SweepInterval, Timeout.InfiniteTimeSpan);
    }

    private void Sweep()
    {
        RelaySession[] sessions;
        lock (_gate)
            sessions = [.. _sessions];
        foreach (RelaySession session in sessions)
            session.CloseIfExpired();
        _isCongested = sessions.Sum(session => session.QueuedBytes) > Memory.RelayQueueBytes;
        bool remembersAddresses = Limiter.Sweep(Clock.Now);
        lock (_gate)
        {
            _isSweeping = false;
            if (remembersAddresses || _sessions.Count > 0)
                ScheduleSweep();
        }
    }
}
