using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Watches cluster and connection events. It publishes <see cref="HubProcessChanged"/>, and a <see cref="ProcessReconnected"/> when a process joins or becomes
/// reachable again.
/// </summary>
internal sealed class ClusterListenerActor : UntypedActor
{
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly BrokenConnections _broken;
    private readonly string? _role;
    private readonly bool _isStandalone;

    public ClusterListenerActor(BrokenConnections broken, string? role, bool isStandalone)
    {
        _broken = broken;
        _role = role;
        _isStandalone = isStandalone;
    }

    /// <param name="broken">The set of dropped connections, which it maintains.</param>
    /// <param name="role">The role of the members that run the hub; null for all members.</param>
    /// <param name="isStandalone">Whether the actor system runs only the hub, so that the hub may down its own member.</param>
    public static Props Props(BrokenConnections broken, string? role, bool isStandalone) =>
        Akka.Actor.Props.Create<ClusterListenerActor>(broken, role, isStandalone);

    /// <inheritdoc />
    protected override void PreStart()
    {
        if (_isStandalone)
            Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
        _cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.MemberUp),
            typeof(ClusterEvent.MemberRemoved), typeof(ClusterEvent.IReachabilityEvent));
    }

    /// <inheritdoc />
    protected override void PostStop() => _cluster.Unsubscribe(Self);

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberUp m: OnChanged(m.Member, HubProcessState.Reachable); break;
            case ClusterEvent.ReachableMember m: OnChanged(m.Member, HubProcessState.Reachable); break;
            case ClusterEvent.UnreachableMember m: OnChanged(m.Member, HubProcessState.Unreachable); break;
            case ClusterEvent.MemberRemoved m: OnChanged(m.Member, HubProcessState.Gone); break;
            case AssociatedEvent m: OnAssociated(m.RemoteAddress); break;
            case DisassociatedEvent m: _broken.Add(m.RemoteAddress); break;
            case AssociationErrorEvent: break;      // a failed reconnect attempt
            // The others have removed it, as after a long pause.
            case ThisActorSystemQuarantinedEvent: _cluster.Down(_cluster.SelfAddress); break;
            default: Unhandled(message); break;
        }
    }

    // A connection that is replaced quickly loses messages too, although the failure detector never reports the member as unreachable.
    private void OnAssociated(Address address)
    {
        _broken.Remove(address);
        if (_cluster.State.Members.Any(
            member => member.Address.Equals(address) && member.Status == MemberStatus.Up && (_role is null || member.HasRole(_role))))
            Context.System.EventStream.Publish(new ProcessReconnected(address));
    }

    private void OnChanged(Akka.Cluster.Member member, HubProcessState state)
    {
        if (member.Address.Equals(_cluster.SelfAddress) || (_role is not null && !member.HasRole(_role)))
            return;
        Context.System.EventStream.Publish(new HubProcessChanged(Context.System.Scheduler.Now, $"{member.Address.Host}:{member.Address.Port}", state));
        if (state == HubProcessState.Gone)
            _broken.Remove(member.Address);
        if (state == HubProcessState.Reachable)
            Context.System.EventStream.Publish(new ProcessReconnected(member.Address));
    }
}
