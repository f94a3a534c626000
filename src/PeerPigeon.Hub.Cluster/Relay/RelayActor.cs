using Akka.Actor;
using Akka.Cluster;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Joins the ends of relayed channels that are connected to different processes, and carries their frames.</summary>
/// <remarks>
/// Every bind is broadcast, and the process that has the other end replies. A process therefore remembers only where the counterparts of its own
/// ends are. Nothing is acknowledged or stored: a sender whose counterpart is unknown broadcasts again.
/// </remarks>
internal sealed class RelayActor(RelayServer relay, Func<IReadOnlyCollection<ActorSelection>> others) : UntypedActor
{
    public const string Name = "peerpigeon-hub-relay";

    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

    // By local end.
    private readonly Dictionary<RelayEnd, Route> _routes = [];
    private readonly Dictionary<Address, RelayWindow> _windows = [];

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    /// <param name="relay">The relay of this process.</param>
    /// <param name="others">The actors of this kind at the other processes that can be reached.</param>
    public static Props Props(RelayServer relay, Func<IReadOnlyCollection<ActorSelection>> others) =>
        Akka.Actor.Props.Create<RelayActor>(relay, others);

    protected override void PreStart() => Akka.Cluster.Cluster.Get(Context.System)
        .Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LocalFrame m: Forward(m.To, m.Frame); break;
            case RelayMessages.Data m: OnData(m); break;
            case RelayMessages.Ack m: _windows.GetValueOrDefault(Sender.Path.Address)?.OnAck(m.Position); break;
            case LocalBind m: Search(m.End); break;
            case LocalUnbind m: _routes.Remove(m.End); break;
            case RelayMessages.Bound m: OnBound(m.End); break;
            case RelayMessages.Found m: Learn(m.End); break;
            case ClusterEvent.MemberRemoved m: _windows.Remove(m.Member.Address); break;
            default: Unhandled(message); break;
        }
    }

    private void Search(RelayEnd local)
    {
        if (!relay.IsBound(local))
            return;
        _routes[local] = new(Process: null, Now);
        foreach (ActorSelection other in others())
            other.Tell(new RelayMessages.Bound(local), Self);
    }

    private void OnBound(RelayEnd remote)
    {
        relay.Evict(remote);
        _routes.Remove(remote);
        if (Learn(remote))
            Sender.Tell(new RelayMessages.Found(remote.Counterpart()));
    }

    private bool Learn(RelayEnd remote)
    {
        if (!relay.IsBound(remote.Counterpart()))
            return false;
        _routes[remote.Counterpart()] = new(Sender, Now);
        return true;
    }

    private void Forward(RelayEnd to, ReadOnlyMemory<byte> frame)
    {
        Route? route = _routes.GetValueOrDefault(to.Counterpart());
        if (route?.Process is not { } process)
        {
            relay.Counters.Traversal.Drop(RelayDrop.NoReceiver);
            if (route is null || Now - route.Since >= SearchInterval)
                Search(to.Counterpart());
            return;
        }

        if (!_windows.TryGetValue(process.Path.Address, out RelayWindow? window))
            _windows.Add(process.Path.Address, window = new());
        if (window.TrySend(frame.Length, Now, out long position))
            process.Tell(new RelayMessages.Data(to.Network, frame, position));
        else
            relay.Counters.Traversal.Drop(RelayDrop.ClusterWindow);
    }

    private void OnData(RelayMessages.Data data)
    {
        if (data.Position > 0)
            Sender.Tell(new RelayMessages.Ack(data.Position));
        if (data.Frame.Length > RelayFrame.MaxBytes || RelayFrame.TypeOf(data.Frame.Span) != RelayFrameType.Data)
            return;
        RelayEnd to = new(data.Network, RelayFrame.KeyOf(data.Frame.Span));
        relay.Deliver(to, data.Frame);
        // The broadcast of a bind is lost while two processes cannot reach each other. Frames show where the sender is now.
        if (_routes.GetValueOrDefault(to)?.Process?.Equals(Sender) != true)
            Learn(to.Counterpart());
    }

    /// <param name="Process">The relay that has the counterpart; null while it is unknown.</param>
    /// <param name="Since">When it was found, or last searched for.</param>
    private sealed record Route(IActorRef? Process, TimeSpan Since);

    private sealed record LocalBind(RelayEnd End);

    private sealed record LocalUnbind(RelayEnd End);

    private sealed record LocalFrame(RelayEnd To, ReadOnlyMemory<byte> Frame);

    /// <summary>Passes the calls of the local relay to the actor.</summary>
    public sealed class Port(IActorRef actor) : IRelayCluster
    {
        public void OnBound(RelayEnd end) => actor.Tell(new LocalBind(end), ActorRefs.NoSender);

        public void OnUnbound(RelayEnd end) => actor.Tell(new LocalUnbind(end), ActorRefs.NoSender);

        public void Forward(RelayEnd to, ReadOnlyMemory<byte> frame) => actor.Tell(new LocalFrame(to, frame), ActorRefs.NoSender);
    }
}
