using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The local proxy for one network in a cluster. It replaces <see cref="HubNetworkActor"/> and accepts the same messages. It tracks this process's
/// members, leaves introductions to the network's entity, and routes signals to the processes of their targets.
/// </summary>
internal sealed class OutpostActor : UntypedActor, IWithTimers
{
    private const int MostRoutes = 65_536;

    private readonly NetworkName _network;
    private readonly HubCounters _counters;
    private readonly IActorRef _entities;
    private readonly EntityWatch _entity;
    private readonly Dictionary<PeerId, NetworkProtocol.Join> _members = [];
    private readonly SignalRoutes _routes = new(MostRoutes);

    public OutpostActor(NetworkName network, HubContext context, IActorRef entities)
    {
        (_network, _counters, _entities) = (network, context.Counters, entities);
        IUntypedActorContext self = Context;
        _entity = new(entity => self.Watch(entity), TellAgain);
    }

    /// <param name="network">The network.</param>
    /// <param name="context">What the hub's actors share.</param>
    /// <param name="entities">The shard region of the <see cref="NetworkEntity"/> actors.</param>
    public static Props Props(NetworkName network, HubContext context, IActorRef entities) =>
        Akka.Actor.Props.Create<OutpostActor>(network, context, entities);

    private sealed record TellOne(PeerId Peer);

    private sealed record Look
    {
        public static readonly Look Instance = new();
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(Reunion));

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkProtocol.Relay m: OnRelay(m); break;
            case NetworkMessages.Signal m: OnSignal(m); break;
            case NetworkMessages.Deliver m: FindSession(m.Peer)?.Send(m.Frame); break;
            case NetworkMessages.Confirm m: OnConfirm(m); break;
            case NetworkMessages.Reached m: OnReached(m); break;
            case NetworkMessages.Astray m: OnAstray(m); break;
            case NetworkMessages.Moved m: OnMoved(m.Peer); break;
            case TellOne m: OnTellOne(m.Peer); break;
            case NetworkProtocol.Join m: OnJoin(m); break;
            case NetworkProtocol.Leave m: OnLeave(m); break;
            case NetworkMessages.Begun: _entity.OnBegun(Sender, _members.Count); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            case Reunion m: OnReunion(m.Address); break;
            case Look when !_entity.IsThere: TellAgain(); break;
            case Look: break;
            default: Unhandled(message); break;
        }
    }

    private void OnJoin(NetworkProtocol.Join join)
    {
        _members[join.Session.Peer] = join;
        Tell(new NetworkMessages.Join(join.Session.Peer, join.Announcement, IsAgain: false));
        join.Session.Actor.Tell(new SessionProtocol.Entered(_network, Self));
        LookLater();
    }

    private void OnLeave(NetworkProtocol.Leave leave)
    {
        if (FindSession(leave.Session.Peer) != leave.Session)
            return;
        _members.Remove(leave.Session.Peer);
        Tell(new NetworkMessages.Leave(leave.Session.Peer, leave.Goodbye));
    }

    private void OnRelay(NetworkProtocol.Relay relay)
    {
        foreach (NetworkProtocol.Signal signal in relay.Signals)
            OnRelay(relay.From.Peer, signal.Target, signal.Frame);
    }

    private void OnRelay(PeerId from, PeerId target, ReadOnlyMemory<byte> frame)
    {
        if (!_members.ContainsKey(from))
            _counters.Refuse(Refusal.LeftNetwork);
        else if (_routes.Find(from, target) is not { } process)
            RelayByEntity(from, target, frame);
        else if (process.Equals(Self))
            Deliver(from, target, frame);
        else
            process.Tell(new NetworkMessages.Signal(from, target, frame));
    }

    private void RelayByEntity(PeerId from, PeerId target, ReadOnlyMemory<byte> frame)
    {
        long number = _routes.OnSent(from, target);
        Tell(new NetworkMessages.Relay(from, target, frame, number));
    }

    // Both peers were local, but the target may have moved to another process.
    private void Deliver(PeerId from, PeerId target, ReadOnlyMemory<byte> frame)
    {
        if (FindSession(target) is { } session)
        {
            _counters.AddRelayed();
            session.Send(frame);
            return;
        }

        _routes.Forget(target);
        RelayByEntity(from, target, frame);
    }

    private void OnSignal(NetworkMessages.Signal signal)
    {
        if (FindSession(signal.Target) is { } session)
        {
            _counters.AddRelayed();
            session.Send(signal.Frame);
        }
        else
            Sender.Tell(new NetworkMessages.Astray(signal.From, signal.Target, signal.Frame));
    }

    private void OnConfirm(NetworkMessages.Confirm confirm)
    {
        if (_members.ContainsKey(confirm.Target))
            Sender.Tell(new NetworkMessages.Reached(confirm.From, confirm.Target, confirm.Number));
    }

    private void OnReached(NetworkMessages.Reached reached)
    {
        Context.Watch(Sender);
        _routes.OnReached(reached.From, reached.Target, reached.Number, Sender);
    }

    // Either the target has moved, or the entity has restarted and does not know the sender yet, so register the sender first.
    private void OnAstray(NetworkMessages.Astray astray)
    {
        _routes.Forget(astray.Target);
        if (!_members.TryGetValue(astray.From, out NetworkProtocol.Join? member))
            return;
        Tell(new NetworkMessages.Join(astray.From, member.Announcement, IsAgain: true));
        RelayByEntity(astray.From, astray.Target, astray.Frame);
    }

    // If the member is still here after the grace period, the session at the other process was the dead one.
    private void OnMoved(PeerId peer)
    {
        _routes.Forget(peer);
        if (_members.ContainsKey(peer))
            Timers.StartSingleTimer(peer, new TellOne(peer), EntityWatch.Doubt);
    }

    private void OnTellOne(PeerId peer)
    {
        if (_members.TryGetValue(peer, out NetworkProtocol.Join? member))
            Tell(new NetworkMessages.Join(peer, member.Announcement, IsAgain: true));
    }

    private void OnTerminated(IActorRef actor)
    {
        _routes.Forget(actor);
        _entity.OnTerminated(actor);
    }

    private void OnReunion(Address address)
    {
        if (_entity.OnReunion(address))
            Tell(new NetworkMessages.Roster([.. _members.Keys]));
    }

    private void TellAgain()
    {
        foreach ((PeerId peer, NetworkProtocol.Join member) in _members)
            Tell(new NetworkMessages.Join(peer, member.Announcement, IsAgain: true));
        LookLater();
    }

    private void LookLater()
    {
        if (!_entity.IsThere && _members.Count > 0 && !Timers.IsTimerActive(nameof(Look)))
            Timers.StartSingleTimer(nameof(Look), Look.Instance, EntityWatch.Patience);
    }

    private void Tell(IClusterMessage message) => _entities.Tell(new NetworkMessages.ToNetwork(_network, message));

    private HubSession? FindSession(PeerId peer) => _members.GetValueOrDefault(peer)?.Session;
}
