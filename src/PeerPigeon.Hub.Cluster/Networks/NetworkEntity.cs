using Akka.Actor;
using Akka.Cluster.Sharding;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The sharded entity for one network across the cluster. It runs the ordinary <see cref="HubNetworkActor"/> and <see cref="HomeCountsActor"/>, and
/// presents the sessions of all processes to them as local ones.
/// </summary>
internal sealed class NetworkEntity : UntypedActor, IWithTimers
{
    // After a restart the members register again within moments. Counts pushed before that would suggest that most have left.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);

    private readonly HubContext _context;
    private readonly Dictionary<PeerId, HubSession> _members = [];
    private readonly Dictionary<PeerId, HubSession> _counted = [];
    private readonly HashSet<IActorRef> _processes = [];
    private Dictionary<PeerId, HomeCountsProtocol.Placed>? _unsettled;
    private IActorRef? _network;
    private IActorRef? _counts;
    private MonotonicTime _countsSince;

    public NetworkEntity(HubContext context) => _context = context;

    public static Props Props(HubContext context) => Akka.Actor.Props.Create<NetworkEntity>(context);

    private sealed record Settled
    {
        public static readonly Settled Instance = new();
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkMessages.ToNetwork m: OnMessage(m.Network, m.Message); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            case Settled: OnSettled(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    /// <remarks>As on a hub of one process: a network drops the message that failed, and keeps its members.</remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Resume);

    private void OnMessage(NetworkName network, IClusterMessage message)
    {
        if (_processes.Add(Sender))
        {
            Context.Watch(Sender);
            Sender.Tell(new NetworkMessages.Acknowledged(network));
        }
        else if (message is NetworkMessages.Join { IsRejoin: true } or NetworkMessages.AddPresence { IsRejoin: true })
            Sender.Tell(new NetworkMessages.Acknowledged(network));      // the first one may have been lost

        switch (message)
        {
            case NetworkMessages.Relay m: OnRelay(m); break;
            case NetworkMessages.Join m: OnJoin(network, m); break;
            case NetworkMessages.Leave m: OnLeave(m.Peer, m.Goodbye, Sender); break;
            case NetworkMessages.AddPresence m: OnAddPresence(network, m); break;
            case NetworkMessages.RemovePresence m: OnRemovePresence(m.Peer, Sender); break;
            case NetworkMessages.Roster m: OnRoster(m); break;
            default: Unhandled(message); break;
        }
    }

    private void OnJoin(NetworkName network, NetworkMessages.Join join)
    {
        _network ??= Context.ActorOf(HubNetworkActor.Props(network, _context, NextSeed()));
        if (!_members.TryGetValue(join.Peer, out HubSession? session) || !IsAt(session, Sender))
        {
            if (session is not null && join.IsRejoin)
            {
                Sender.Tell(new NetworkMessages.Moved(join.Peer));      // the process that still has the session after the grace period wins
                return;
            }

            if (session is not null)
                OnMoved(session);
            _members[join.Peer] = session = RemoteSocket.Open(Sender, join.Peer);
        }

        _network.Tell(new NetworkProtocol.Join(session, join.Announcement) { IsRejoin = join.IsRejoin });
    }

    // Its old process has not reported the leave yet, and may be unable to.
    private void OnMoved(HubSession old)
    {
        _network.Tell(new NetworkProtocol.Leave(old, Goodbye: null));
        TellMoved(old.Peer);
    }

    private void TellMoved(PeerId peer)
    {
        foreach (IActorRef process in _processes)
            process.Tell(new NetworkMessages.Moved(peer));
    }

    private void OnLeave(PeerId peer, ReadOnlyMemory<byte>? goodbye, IActorRef process)
    {
        if (_members.TryGetValue(peer, out HubSession? session) && IsAt(session, process))
        {
            _members.Remove(peer);
            _network.Tell(new NetworkProtocol.Leave(session, goodbye));
        }

        EndIfEmpty();
    }

    private void OnRelay(NetworkMessages.Relay relay)
    {
        IActorRef process = Sender;
        if (!_members.TryGetValue(relay.From, out HubSession? from) || !IsAt(from, process))
        {
            process.Tell(new NetworkMessages.Undeliverable(relay.From, relay.Target, relay.Frame));
            return;
        }

        _network.Tell(new NetworkProtocol.Relay(from, [new(relay.Target, relay.Frame)])
        {
            Sent = target => ((RemoteSocket)target.Socket).Process.Tell(
                new NetworkMessages.Confirm(relay.From, relay.Target, relay.Number), process),
        });
    }

    private void OnAddPresence(NetworkName network, NetworkMessages.AddPresence presence)
    {
        MonotonicTime now = Context.System.Scheduler.MonotonicNow;
        if (_counts is null)
        {
            _counts = Context.ActorOf(HomeCountsActor.Props(_context));
            _countsSince = now;
        }

        if (presence.IsRejoin && _unsettled is null && now - _countsSince < SettleTime)
        {
            _unsettled = [];
            Timers.StartSingleTimer("settle", Settled.Instance, SettleTime);
        }

        if (!_counted.TryGetValue(presence.Peer, out HubSession? session) || !IsAt(session, Sender))
        {
            if (session is not null && presence.IsRejoin)
            {
                Sender.Tell(new NetworkMessages.Moved(presence.Peer));
                return;
            }

            if (session is not null)
                TellMoved(presence.Peer);
            _counted[presence.Peer] = session = RemoteSocket.Open(Sender, presence.Peer);
        }

        // A member whose home is another network gets its counts from that network's entity.
        HomeCountsProtocol.Placed place = presence.Home == network
            ? new(session, presence.Active, network, presence.WantsCounts, presence.TakesCoarseCounts)
            : new(session, network, network, WantsCounts: false);
        if (_unsettled is null)
            _counts.Tell(place);
        else
            _unsettled[presence.Peer] = place;
    }

    private void OnSettled()
    {
        _counts.Tell(new HomeCountsProtocol.AllPlaced(_unsettled!.Values));
        _unsettled = null;
    }

    private void OnRemovePresence(PeerId peer, IActorRef process)
    {
        if (_counted.TryGetValue(peer, out HubSession? session) && IsAt(session, process))
        {
            _counted.Remove(peer);
            _unsettled?.Remove(peer);
            _counts.Tell(new HomeCountsProtocol.Gone(peer));
        }

        EndIfEmpty();
    }

    private void OnTerminated(IActorRef process)
    {
        _processes.Remove(process);
        RemovePeersOf(process, except: []);
    }

    private void OnRoster(NetworkMessages.Roster roster)
    {
        if (_members.Count + _counted.Count == 0)
            EndIfEmpty();      // the roster itself may have started this entity
        else
            RemovePeersOf(Sender, except: [.. roster.Peers]);
    }

    private void RemovePeersOf(IActorRef process, HashSet<PeerId> except)
    {
        bool IsGone(HubSession session) => IsAt(session, process) && !except.Contains(session.Peer);
        foreach (HubSession member in _members.Values.Where(IsGone).ToArray())
            OnLeave(member.Peer, goodbye: null, process);
        foreach (HubSession counted in _counted.Values.Where(IsGone).ToArray())
            OnRemovePresence(counted.Peer, process);
    }

    private void EndIfEmpty()
    {
        if (_members.Count + _counted.Count == 0)
            Context.Parent.Tell(new Passivate(PoisonPill.Instance));
    }

    private int NextSeed()
    {
        lock (_context.Seeds)
            return _context.Seeds.Next();
    }

    private static bool IsAt(HubSession session, IActorRef process) => ((RemoteSocket)session.Socket).Process.Equals(process);
}
