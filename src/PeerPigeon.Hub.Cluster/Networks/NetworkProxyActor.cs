using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The local proxy for one network in a cluster. It replaces <see cref="HubNetworkActor"/> and accepts the same messages. It tracks this process's
/// members, leaves introductions to the network's entity, and routes signals to the processes of their targets.
/// </summary>
internal sealed class NetworkProxyActor : UntypedActor, IWithTimers
{
    private const int MaxRoutes = 65_536;

    private readonly NetworkName _network;
    private readonly HubCounters _counters;
    private readonly IActorRef _entities;
    private readonly EntityWatch _entity;
    private readonly Dictionary<PeerId, NetworkProtocol.Join> _members = [];
    private readonly SignalRoutes _routes = new(MaxRoutes);

    public NetworkProxyActor(NetworkName network, HubContext context, IActorRef entities)
    {
        _network = network;
        _counters = context.Counters;
        _entities = entities;
        IUntypedActorContext self = Context;
        _entity = new(entity => self.Watch(entity), ResendAll);
    }

    /// <param name="context">What the hub's actors share.</param>
    /// <param name="entities">The shard region of the <see cref="NetworkEntity"/> actors.</param>
    public static Props Props(NetworkName network, HubContext context, IActorRef entities) =>
        Akka.Actor.Props.Create<NetworkProxyActor>(network, context, entities);

    private sealed record ResendOne(PeerId Peer);

    private sealed record CheckEntity
    {
        public static readonly CheckEntity Instance = new();
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(ProcessReconnected));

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
            case NetworkMessages.Undeliverable m: OnUndeliverable(m); break;
            case NetworkMessages.Moved m: OnMoved(m.Peer); break;
            case ResendOne m: OnResendOne(m.Peer); break;
            case NetworkProtocol.Join m: OnJoin(m); break;
            case NetworkProtocol.Leave m: OnLeave(m); break;
            case NetworkMessages.Acknowledged: _entity.OnAcknowledged(Sender, _members.Count); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            case ProcessReconnected m: OnReconnected(m.Address); break;
            case CheckEntity when !_entity.IsKnown: ResendAll(); break;
            case CheckEntity: break;
            default: Unhandled(message); break;
        }
    }

    private void OnJoin(NetworkProtocol.Join join)
    {
        _members[join.Session.Peer] = join;
        Tell(new NetworkMessages.Join(join.Session.Peer, join.Announcement, IsRejoin: false));
        join.Session.Actor.Tell(new SessionProtocol.Entered(_network, Self));
        ScheduleCheck();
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
            Sender.Tell(new NetworkMessages.Undeliverable(signal.From, signal.Target, signal.Frame));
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
    private void OnUndeliverable(NetworkMessages.Undeliverable returned)
    {
        _routes.Forget(returned.Target);
        if (!_members.TryGetValue(returned.From, out NetworkProtocol.Join? member))
            return;
        Tell(new NetworkMessages.Join(returned.From, member.Announcement, IsRejoin: true));
        RelayByEntity(returned.From, returned.Target, returned.Frame);
    }

    // If the member is still here after the grace period, the session at the other process was the dead one.
    private void OnMoved(PeerId peer)
    {
        _routes.Forget(peer);
        if (_members.ContainsKey(peer))
            Timers.StartSingleTimer(peer, new ResendOne(peer), EntityWatch.GracePeriod);
    }

    private void OnResendOne(PeerId peer)
    {
        if (_members.TryGetValue(peer, out NetworkProtocol.Join? member))
            Tell(new NetworkMessages.Join(peer, member.Announcement, IsRejoin: true));
    }

    private void OnTerminated(IActorRef actor)
    {
        _routes.Forget(actor);
        _entity.OnTerminated(actor);
    }

    private void OnReconnected(Address address)
    {
        if (_entity.OnReconnected(address))
            Tell(new NetworkMessages.Roster([.. _members.Keys]));
    }

    private void ResendAll()
    {
        foreach ((PeerId peer, NetworkProtocol.Join member) in _members)
            Tell(new NetworkMessages.Join(peer, member.Announcement, IsRejoin: true));
        ScheduleCheck();
    }

    private void ScheduleCheck()
    {
        if (!_entity.IsKnown && _members.Count > 0 && !Timers.IsTimerActive(nameof(CheckEntity)))
            Timers.StartSingleTimer(nameof(CheckEntity), CheckEntity.Instance, EntityWatch.ResendTimeout);
    }

    private void Tell(IClusterMessage message) => _entities.Tell(new NetworkMessages.ToNetwork(_network, message));

    private HubSession? FindSession(PeerId peer) => _members.GetValueOrDefault(peer)?.Session;
}
