using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>A simulated LAN segment for discovery. It follows the partitions of an <see cref="InMemoryNetwork"/>, and runs on its clock.</summary>
/// <remarks>The lock is for real clocks, under which peers call from any thread.</remarks>
internal sealed class MemoryLan(InMemoryNetwork network)
{
    private const long LatencyMs = 1, DeadAfterMs = 4_000;
    private const int FirstPort = 40_000;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<PeerId, ImmutableArray<LanInterface>> _interfaces = [];
    private readonly List<Host> _hosts = [];
    private int _ports;

    /// <summary>Whether multicast is delivered. Some access points and switches filter it.</summary>
    public bool PassesMulticast { get; set; } = true;

    /// <summary>Raised for everything that is sent on the segment, as a packet capture would show it. A dial has no bytes.</summary>
    public event Action<ReadOnlyMemory<byte>>? Sent;

    /// <summary>Raised for each dial, with the addresses that it tries.</summary>
    public event Action<ImmutableArray<IPEndPoint>>? Dialed;

    /// <summary>The number of open connections.</summary>
    public int Connections => _hosts.Sum(host => host.Pipes.Count) / 2;

    /// <summary>The sockets of a peer, which keeps its address when it restarts.</summary>
    public ILanPort PortOf(PeerId peer)
    {
        using Lock.Scope locked = _gate.EnterScope();
        int number = _interfaces.Count + 1;
        _interfaces.TryAdd(peer, [new("lan", [(new IPAddress([10, 0, (byte)(number >> 8), (byte)number]), 16)])]);
        return new Port(this, peer);
    }

    /// <summary>Changes a peer's interfaces. The first is on this segment, and the others lead nowhere.</summary>
    public void ChangeInterfaces(PeerId peer, Func<ImmutableArray<LanInterface>, ImmutableArray<LanInterface>> change)
    {
        using Lock.Scope locked = _gate.EnterScope();
        _interfaces[peer] = change(_interfaces[peer]);
        foreach (Host host in _hosts.FindAll(host => host.Peer == peer))
            host.Receiver.OnInterfaces(_interfaces[peer]);
    }

    /// <summary>Ends a peer's sockets without a goodbye.</summary>
    /// <param name="isNoticed">Whether its connections are reset, as when a process dies.</param>
    public void Crash(PeerId peer, bool isNoticed)
    {
        using Lock.Scope locked = _gate.EnterScope();
        foreach (Host host in _hosts.FindAll(host => host.Peer == peer))
        {
            host.Dispose();
            foreach (Pipe pipe in host.Pipes.ToArray())
                pipe.Break(notifiesOther: isNoticed);
        }
    }

    private bool Passes(Host from, Host to) => !network.Blocks(from.Peer, to.Peer);

    private void After(long milliseconds, Action action) => network.MemoryScheduler.After(milliseconds, () =>
    {
        lock (_gate)
            action();
    });

    private sealed class Port(MemoryLan lan, PeerId peer) : ILanPort
    {
        public ILanEndpoint Open(int lastPort, ILanReceiver receiver)
        {
            using Lock.Scope locked = lan._gate.EnterScope();
            var host = new Host(lan, peer, lastPort > 0 ? lastPort : FirstPort + lan._ports++, receiver);
            lan._hosts.Add(host);
            receiver.OnInterfaces(lan._interfaces[peer]);
            return host;
        }
    }

    private sealed class Host(MemoryLan lan, PeerId peer, int port, ILanReceiver receiver) : ILanEndpoint
    {
        public PeerId Peer => peer;

        public ILanReceiver Receiver => receiver;

        public int Port => port;

        public List<Pipe> Pipes { get; } = [];

        private IPAddress Address => Interface.Addresses[0].Address;

        private LanInterface Interface => lan._interfaces[peer][0];

        public void Send(LanInterface via, ReadOnlyMemory<byte> datagram, IPEndPoint? to = null)
        {
            using Lock.Scope locked = lan._gate.EnterScope();
            if (!lan._hosts.Contains(this) || via.Name != Interface.Name)
                return;
            lan.Sent?.Invoke(datagram);
            lan.After(LatencyMs, () =>
            {
                foreach (Host other in lan._hosts.Where(other => to is null && lan.PassesMulticast && lan.Passes(this, other)))
                    other.Receiver.OnDatagram(other.Interface, new(Address, MdnsSocket.Port), datagram);
            });
        }

        public Task<LanConnection> ConnectAsync(ImmutableArray<IPEndPoint> addresses, CancellationToken stop)
        {
            // Continuations run inline on the clock's thread, because the thread pool would break determinism.
            var opened = new TaskCompletionSource<LanConnection>();
            lan.Sent?.Invoke(default);
            lan.Dialed?.Invoke(addresses);
            lan.After(2 * LatencyMs, () =>
            {
                Host? other = lan._hosts.Find(host => host.Interface.Addresses.Any(own => addresses.Contains(new(own.Address, host.Port))));
                if (other is null || !lan._hosts.Contains(this) || !lan.Passes(this, other) || !lan.Passes(other, this))
                {
                    opened.SetException(new SocketException((int)SocketError.HostUnreachable));
                    return;
                }

                Pipe near = new(lan, this), far = new(lan, other);
                near.Other = far;
                far.Other = near;
                Pipes.Add(near);
                other.Pipes.Add(far);
                other.Receiver.OnAccepted(new(far, Address));
                opened.SetResult(new(near, other.Address));
            });
            return opened.Task;
        }

        public void Refresh()
        {
            // ChangeInterfaces reports each change at once.
        }

        public void Dispose()
        {
            lock (lan._gate)
                lan._hosts.Remove(this);
        }
    }

    // One end of a connection. A message that cannot be delivered ends it after a while, as an unanswered ping would.
    private sealed class Pipe(MemoryLan lan, Host host) : ISignalingConnection
    {
        private const int NormalClosure = 1000;

        private readonly Queue<Action<ISignalingReceiver>> _events = [];
        private ISignalingReceiver? _receiver;
        private bool _isClosed;

        public Pipe Other { get; set; } = null!;

        public long PendingBytes => 0;

        private Host Host => host;

        public void Start(ISignalingReceiver receiver)
        {
            using Lock.Scope locked = lan._gate.EnterScope();
            _receiver = receiver;
            lan.After(0, Deliver);
        }

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
        {
            using Lock.Scope locked = lan._gate.EnterScope();
            if (_isClosed)
                return SendOutcome.Closed;
            lan.Sent?.Invoke(utf8);
            lan.After(LatencyMs, () =>
            {
                if (Other._isClosed || !lan.Passes(host, Other.Host))
                    lan.After(DeadAfterMs, () => End(code: null));
                else
                    Other.Raise(receiver => receiver.OnMessage(utf8, release: null));
            });
            return SendOutcome.Sent;
        }

        public void Close(string reason) => End(NormalClosure, notifiesOther: true);

        public void Break(bool notifiesOther) => End(code: null, notifiesOther);

        private void End(int? code, bool notifiesOther = false)
        {
            using Lock.Scope locked = lan._gate.EnterScope();
            if (_isClosed)
                return;
            _isClosed = true;
            host.Pipes.Remove(this);
            lan.After(0, () => Raise(receiver => receiver.OnClosed(code, "closed")));
            if (notifiesOther && lan.Passes(host, Other.Host))
                lan.After(LatencyMs, () => Other.End(code));
        }

        private void Raise(Action<ISignalingReceiver> raise)
        {
            _events.Enqueue(raise);
            Deliver();
        }

        private void Deliver()
        {
            while (_receiver is not null && _events.TryDequeue(out Action<ISignalingReceiver>? raise))
                raise(_receiver);
        }
    }
}
