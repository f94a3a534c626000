using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Publishes what becomes of the other processes of the hub; for each that comes, or can be reached again, a <see cref="Reunion"/> too.</summary>
internal sealed class ReunionActor : UntypedActor
{
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly BrokenConnections _broken;
    private readonly string? _role;
    private readonly bool _isAlone;

    public ReunionActor(BrokenConnections broken, string? role, bool isAlone) => (_broken, _role, _isAlone) = (broken, role, isAlone);

    /// <param name="broken">Where it keeps which connections have broken.</param>
    /// <param name="role">Which members have the hub; null: all.</param>
    /// <param name="isAlone">Whether the hub is all that the actor system has, so that it may leave the cluster by itself.</param>
    public static Props Props(BrokenConnections broken, string? role, bool isAlone) =>
        Akka.Actor.Props.Create<ReunionActor>(broken, role, isAlone);

    /// <inheritdoc />
    protected override void PreStart()
    {
        if (_isAlone)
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
            case AssociationErrorEvent: break;      // an attempt to connect anew
            case ThisActorSystemQuarantinedEvent: _cluster.Down(_cluster.SelfAddress); break;      // the others have given it up: it stood still, say
            default: Unhandled(message); break;
        }
    }

    // A connection that is replaced quickly loses messages too, although the failure detector never reports the member as unreachable.
    private void OnAssociated(Address address)
    {
        _broken.Remove(address);
        if (_cluster.State.Members.Any(
            member => member.Address.Equals(address) && member.Status == MemberStatus.Up && (_role is null || member.HasRole(_role))))
            Context.System.EventStream.Publish(new Reunion(address));
    }

    private void OnChanged(Akka.Cluster.Member member, HubProcessState state)
    {
        if (member.Address.Equals(_cluster.SelfAddress) || (_role is not null && !member.HasRole(_role)))
            return;
        Context.System.EventStream.Publish(new HubProcessChanged(Context.System.Scheduler.Now, $"{member.Address.Host}:{member.Address.Port}", state));
        if (state == HubProcessState.Gone)
            _broken.Remove(member.Address);
        if (state == HubProcessState.Reachable)
            Context.System.EventStream.Publish(new Reunion(member.Address));
    }
}
