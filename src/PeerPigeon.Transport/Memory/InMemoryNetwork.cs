using System.Collections.Concurrent;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>
/// A simulated network for links between peers in one process, with seeded fault injection. All deliveries run on timers of the given clock, so with
/// a virtual clock the same seed and the same calls produce the same deliveries.
/// </summary>
/// <remarks>
/// A link across a partition loses frames at once and ends on both sides after <see cref="InMemoryNetworkOptions.DetectionTime"/>;
/// loss, duplication and reordering act on frames of open links. Members may be called from any thread.
/// </remarks>
public sealed class InMemoryNetwork
{
    private readonly List<MemoryConnection> _connections = [];
    private readonly ConcurrentDictionary<PeerId, (MemoryBottleneck? Up, MemoryBottleneck? Down)> _lines = new();
    private readonly Lock _rulesGate = new();
    private volatile MemoryPartition[] _partitions = [];
    private volatile HashSet<(PeerId, PeerId)> _unlinkable = [];
    private volatile InMemoryNetworkOptions _options;

    /// <summary>Creates an empty network.</summary>
    /// <param name="time">The clock for all deliveries and timeouts.</param>
    /// <param name="seed">The seed for random latencies and faults.</param>
    /// <param name="options">The initial options; null for the defaults.</param>
    public InMemoryNetwork(TimeProvider time, ulong seed, InMemoryNetworkOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(time);
        Clock = new(time);
        MemoryScheduler = new(Clock);
        Handshakes = new(this);
        Datagrams = new(this);
        Seed = seed;
        _options = options ?? new();
    }

    /// <summary>The current options. Frames already in flight keep their delivery time.</summary>
    public InMemoryNetworkOptions Options
    {
        get => _options;
        set => _options = value ?? throw new ArgumentNullException(nameof(value));
    }

    /// <summary>Counters of traffic and injected faults.</summary>
    public InMemoryNetworkCounters Counters { get; } = new();

    /// <summary>Observes every frame that a link accepts.</summary>
    internal Action<MemoryLink, LinkFrame>? Tap { get; set; }

    internal MemoryClock Clock { get; }

    internal MemoryScheduler MemoryScheduler { get; }

    internal MemoryHandshakes Handshakes { get; }

    internal MemoryDatagrams Datagrams { get; }

    internal ulong Seed { get; }

    /// <summary>
    /// Creates a transport for one peer. Disposing it closes the peer's links. After <see cref="Crash"/>, create a new one to simulate a restart.
    /// </summary>
    /// <param name="self">The peer.</param>
    /// <param name="namesAttempts">Whether its offers carry an attempt id. Pass false to simulate a 1.1.3 peer, which is recognized by the missing
    /// id.</param>
    internal ILinkTransport CreateTransport(PeerId self, bool namesAttempts = true) => new MemoryTransport(this, self, namesAttempts);

    /// <summary>Limits a peer's bandwidth, shared by all of its links. Applies to frames sent from now on.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="upBytesPerSecond">The rate at which it sends; null: unlimited.</param>
    /// <param name="downBytesPerSecond">The rate at which it receives; null: unlimited.</param>
    /// <param name="bufferBytes">The size of the simulated router's queue in each direction. Excess data waits at the sender.</param>
    public void LimitBandwidth(PeerId peer, long? upBytesPerSecond, long? downBytesPerSecond, long bufferBytes = 16_384)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(upBytesPerSecond ?? 1, 1, nameof(upBytesPerSecond));
        ArgumentOutOfRangeException.ThrowIfLessThan(downBytesPerSecond ?? 1, 1, nameof(downBytesPerSecond));
        ArgumentOutOfRangeException.ThrowIfNegative(bufferBytes);
        _lines[peer] = (Line(upBytesPerSecond), Line(downBytesPerSecond));

        MemoryBottleneck? Line(long? rate) => rate is null ? null : new(rate.Value, bufferBytes);
    }

    /// <summary>Applies the sender's upstream and the receiver's downstream bandwidth limit to a frame.</summary>
    /// <inheritdoc cref="MemoryBottleneck.Transmit" path="/returns" />
    internal (long SentAt, long PassedAt) Transmit(PeerId from, PeerId to, long bytes)
    {
        long now = Clock.Now;
        (long SentAt, long PassedAt) up = _lines.GetValueOrDefault(from).Up?.Transmit(now, bytes) ?? (now, now);
        (long SentAt, long PassedAt) down = _lines.GetValueOrDefault(to).Down?.Transmit(now, bytes) ?? (now, now);
        return (Math.Max(up.SentAt, down.SentAt), Math.Max(up.PassedAt, down.PassedAt));
    }

    /// <summary>Cuts <paramref name="island"/> off from every other peer, both ways, until the result is disposed.</summary>
    public IDisposable Partition(IEnumerable<PeerId> island) => Add(new(this, island, null, bothWays: true));

    /// <summary>Cuts two sets of peers off from each other, both ways, until the result is disposed.</summary>
    public IDisposable Partition(IEnumerable<PeerId> side, IEnumerable<PeerId> otherSide) => Add(new(this, side, otherSide, bothWays: true));

    /// <summary>Drops all traffic from the first set to the second until the result is disposed. The opposite direction stays open.</summary>
    public IDisposable PartitionOneWay(IEnumerable<PeerId> from, IEnumerable<PeerId> to) => Add(new(this, from, to, bothWays: false));

    /// <summary>Drops all traffic from <paramref name="island"/> to every other peer until the result is disposed.</summary>
    internal IDisposable PartitionOneWay(IEnumerable<PeerId> island) => Add(new MemoryPartition(this, island, null, bothWays: false));

    /// <summary>Returns an action that restores a peer's present bandwidth limits.</summary>
    internal Action SaveBandwidth(PeerId peer)
    {
        (MemoryBottleneck? Up, MemoryBottleneck? Down) line = _lines.GetValueOrDefault(peer);
        return () => _lines[peer] = line;
    }

    /// <summary>Ends every partition.</summary>
    public void Heal()
    {
        lock (_rulesGate)
            _partitions = [];
        Recheck();
    }

    /// <summary>Prevents two peers from opening a link, as if NAT traversal failed. An existing link stays open.</summary>
    public void ForbidLink(PeerId one, PeerId other) => ChangeUnlinkable(one, other, forbid: true);

    /// <summary>Undoes <see cref="ForbidLink"/>.</summary>
    public void AllowLink(PeerId one, PeerId other) => ChangeUnlinkable(one, other, forbid: false);

    /// <summary>
    /// Simulates a process crash: the transport's links and attempts stop silently. Frames already sent still arrive, and remote peers detect the
    /// failure after <see cref="InMemoryNetworkOptions.DetectionTime"/>.
    /// </summary>
    /// <exception cref="ArgumentException">The transport was not created by this network.</exception>
    internal void Crash(ILinkTransport transport)
    {
        if (transport is not MemoryTransport memory)
            throw new ArgumentException("only a transport made by this network can crash", nameof(transport));
        Interlocked.Increment(ref Counters.CrashCount);
        memory.IsGone = true;
        MemoryScheduler.Post(() =>
        {
            foreach (MemoryLink end in EndsOf(memory))
                end.Crash();
        });
    }

    internal bool Blocks(PeerId from, PeerId to)
    {
        foreach (MemoryPartition partition in _partitions)
        {
            if (partition.Blocks(from, to))
                return true;
        }

        return false;
    }

    internal bool CannotLink(PeerId one, PeerId other) => Blocks(one, other) || Blocks(other, one) || _unlinkable.Contains(Pair(one, other));

    internal void Heal(MemoryPartition partition)
    {
        lock (_rulesGate)
            _partitions = [.. _partitions.Where(p => p != partition)];
        Recheck();
    }

    internal void Leave(MemoryTransport transport)
    {
        transport.IsGone = true;
        MemoryScheduler.Post(() =>
        {
            foreach (MemoryLink end in EndsOf(transport))
                end.Close("transport disposed");
        });
    }

    internal void Register(MemoryConnection connection)
    {
        var open = 2;
        connection.Index = _connections.Count;
        _connections.Add(connection);
        connection.One.Finished = connection.Other.Finished = () =>
        {
            if (Interlocked.Decrement(ref open) == 0)
                MemoryScheduler.Post(() => Forget(connection));
        };
    }

    private void Forget(MemoryConnection connection)
    {
        MemoryConnection last = _connections[^1];
        _connections[connection.Index] = last;
        last.Index = connection.Index;
        _connections.RemoveAt(_connections.Count - 1);
    }

    private MemoryPartition Add(MemoryPartition partition)
    {
        lock (_rulesGate)
            _partitions = [.. _partitions, partition];
        Recheck();
        return partition;
    }

    private void Recheck() => MemoryScheduler.Post(() =>
    {
        foreach (MemoryConnection connection in _connections)
            connection.Recheck(this);
    });

    private void ChangeUnlinkable(PeerId one, PeerId other, bool forbid)
    {
        lock (_rulesGate)
        {
            var next = new HashSet<(PeerId, PeerId)>(_unlinkable);
            if (forbid)
                next.Add(Pair(one, other));
            else
                next.Remove(Pair(one, other));
            _unlinkable = next;
        }
    }

    private List<MemoryLink> EndsOf(MemoryTransport transport)
    {
        List<MemoryLink> ends = [];
        foreach (MemoryConnection connection in _connections)
            connection.AddEndsOf(transport, ends);
        return ends;
    }

    private static (PeerId, PeerId) Pair(PeerId one, PeerId other) => one < other ? (one, other) : (other, one);
}
