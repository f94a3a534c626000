using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Schedules the topology decisions of one network and performs their effects, such as offering or closing a link.</summary>
internal sealed class LinkDecisions(
    NetworkActorContext context, NetworkTopology topology, RemotePeers peers, Graylist graylist, LinkCounts counts, FailedHandshakes failures)
{
    private readonly IActorClock _clock = context.Clock;
    private readonly TopologyTimes _times = context.Mesh.Settings.TopologyTimes;
    private NetworkProtocol.PeersCounted? _counted;
    private MonotonicTime _armedFor = MonotonicTime.MaxValue;

    /// <summary>
    /// Schedules the first decision at a random point of the first interval, so that peers that start together do not stay in step.
    /// </summary>
    public void Start(double jitter) => Arm(_clock.Now + (_times.Tick * jitter));

    public void Decide()
    {
        graylist.ReleaseRecovered();
        Perform(topology.Decide(peers.IsRelayed));
        if (topology.TryTakeWake())
            context.Router.Tell(new NetworkRouterProtocol.PublishWake());
        counts.SendToAll();
        Report();
        Arm();
    }

    /// <summary>
    /// Decides after a short delay. Introductions arrive in bursts, and choosing among all of them is better than taking the first.
    /// </summary>
    public void DecideSoon()
    {
        if (!_clock.IsRunning("soon"))
            _clock.Once("soon", _times.Gather, Decide);
    }

    /// <summary>Moves the timer forward if an event requires an earlier decision.</summary>
    /// <remarks>An idle network needs no decision until the leader's next probe.</remarks>
    public void Arm()
    {
        MonotonicTime soonest = _clock.Now + _times.Tick;
        MonotonicTime deadline = graylist.IsEmpty ? topology.NextDeadline : soonest;
        deadline = counts.NextDeadline is { } due && due < deadline ? due : deadline;
        Arm(deadline > soonest ? deadline : soonest);
    }

    public void Perform(ImmutableArray<TopologyEffect> effects)
    {
        foreach (TopologyEffect effect in effects)
            Perform(effect);
    }

    private void Perform(TopologyEffect effect)
    {
        switch (effect)
        {
            case TopologyEffect.Offer offer:
                RemotePeer remote = peers.GetOrAdd(offer.Peer);
                remote.Begin(new RemotePeerProtocol.MakeOffer(offer.Need, topology.State.Component.Leader, remote.Capabilities)
                {
                    FailedKind = failures.FailedKind(offer.Peer),
                });
                break;
            case TopologyEffect.Abandon abandon:
                peers.Find(abandon.Peer)?.Actor.Tell(new RemotePeerProtocol.AbandonHandshake(abandon.Reason));
                break;
            case TopologyEffect.Close close when peers.Find(close.Peer) is { } closed:
                closed.Actor.Tell(new RemotePeerProtocol.CloseLink(close.Reason, close.Notify));
                if (close.Reason == LinkReasons.Barren)
                    context.Mesh.Counters.CountIdleLink();
                break;
            case TopologyEffect.HandOver handOver:
                peers.Find(handOver.To)?.Actor.Tell(new RemotePeerProtocol.HandOver(handOver.Peers));
                break;
            case TopologyEffect.SendBeacon:
                context.Router.Tell(new NetworkRouterProtocol.PublishBeacon());
                break;
            case TopologyEffect.Ignore ignore:
                context.Log.Debug("Offer of {Peer} in {Network} ignored: {Reason}", ignore.Peer, context.Network, ignore.Reason);
                break;
        }
    }

    private void Report()
    {
        if (failures.TryTakeChange(out ImmutableArray<UnreachablePeer> unreachable))
            context.MeshActor.Tell(new NetworkProtocol.PeersUnreachable(context.Network, unreachable));
        var counted = new NetworkProtocol.PeersCounted(context.Network, topology.State.Known.Count, topology.Attempts.Count())
        {
            AwaitsServer = topology.AwaitsServer, WaitsWithLeaves = topology.WaitsWithLeaves, OnlyLegacyPeers = topology.OnlyLegacyPeers,
        };
        if (counted == _counted)
            return;
        _counted = counted;
        context.MeshActor.Tell(counted);
    }

    private void Arm(MonotonicTime due)
    {
        if (due >= _armedFor)
            return;
        _armedFor = due;
        _clock.Once("tick", due - _clock.Now, OnDue);
    }

    private void OnDue()
    {
        _armedFor = MonotonicTime.MaxValue;
        Decide();
    }
}
