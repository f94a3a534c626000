using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using Step = (PeerPigeon.Core.TopologyState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.TopologyEffect> Effects);

namespace PeerPigeon.Actors;

/// <summary>
/// Holds the topology state of one network and passes each event to the pure functions of <see cref="Topology"/>. <see cref="LinkDecisions"/>
/// performs the resulting effects.
/// </summary>
internal sealed class NetworkTopology
{
    private readonly TopologyRules _rules;
    private readonly TopologyRules _passiveRules;
    private readonly Random _random;
    private readonly IActorClock _clock;
    private readonly PeerId _self;

    /// <summary>Starts with no known peers.</summary>
    public NetworkTopology(PeerId self, TopologyRules rules, Random random, IActorClock clock)
    {
        (_self, _rules, _random, _clock) = (self, rules, random, clock);
        _passiveRules = rules with { AutoDiscovery = false };
        State = TopologyState.Start(self, clock.Now);
    }

    public TopologyState State { get; private set; }

    /// <summary>Whether this peer answers offers but makes none.</summary>
    public bool IsPassive { get; set; }

    public TopologyRules Rules => IsPassive ? _passiveRules : _rules;

    /// <summary>Whether there are no links and no handshakes in progress.</summary>
    public bool IsEmpty => State.Links.IsEmpty && State.Attempts.IsEmpty;

    /// <summary>The link count that is advertised to neighbours.</summary>
    public int AdvertisedLinks => Topology.LinksToTell(State, Rules, _clock.Now);

    /// <summary>When the next decision is due if no event arrives.</summary>
    public DateTimeOffset NextDeadline => Topology.NextDeadline(State, Rules, _clock.Now);

    /// <summary>Whether there is a link with the peer, or a handshake.</summary>
    public bool HasLinkOrHandshake(PeerId peer) => State.Links.ContainsKey(peer) || State.Attempts.ContainsKey(peer);

    public bool IsLinked(PeerId peer) => State.Links.ContainsKey(peer);

    public bool IsKnown(PeerId peer) => State.Known.ContainsKey(peer);

    /// <summary>Whether our offer was sent while the peer could not receive it, and so cannot succeed.</summary>
    public bool IsOfferUndeliverable(PeerId peer) => Topology.OffersInVain(State, peer);

    /// <summary>Forgets all peers.</summary>
    public void Reset() => State = TopologyState.Start(_self, _clock.Now);

    public ImmutableArray<TopologyEffect> Decide() => Apply(Topology.Decide(State, Rules, _random, _clock.Now));

    /// <summary>Offers a link to a peer that may belong to another component.</summary>
    public ImmutableArray<TopologyEffect> Merge(PeerId peer) => Apply(Topology.Merge(State, peer, Rules, _clock.Now));

    public void Discovered(PeerId peer, PeerTraits traits) => State = Topology.Discovered(State, peer, traits, Rules, _clock.Now);

    /// <returns>The effects. The first one is the decision on the offer.</returns>
    public ImmutableArray<TopologyEffect> Offered(PeerId peer, OfferHints hints) =>
        Apply(Topology.Offered(State, peer, hints.IsNative, hints.Need, hints.Component, Rules, _clock.Now));

    public void Opened(PeerId peer) => State = Topology.Opened(State, peer, _clock.Now);

    public void Lost(PeerId peer, bool onPurpose) => State = Topology.Lost(State, peer, onPurpose, Rules, _clock.Now);

    public ImmutableArray<TopologyEffect> LeftNetwork(PeerId peer) => Apply(Topology.LeftNetwork(State, peer));

    public void Vanished(PeerId peer) => State = Topology.Vanished(State, peer);

    public void Failed(PeerId peer, string reason, ImmutableArray<PeerId> tryInstead) =>
        State = Topology.Failed(State, peer, reason, tryInstead, Rules, _clock.Now);

    public void OnLinkCount(PeerId peer, int links, bool isPartial) => State = Topology.HeardLinks(State, peer, links, isPartial);

    public void HandedOver(PeerId peer, ImmutableArray<PeerId> peers) => State = Topology.HandedOver(State, peer, peers, Rules, _clock.Now);

    public void Ban(PeerId peer, DateTimeOffset until) => State = Topology.Shun(State, peer, until, Rules, _clock.Now);

    /// <returns>Whether the component has another leader now.</returns>
    public bool OnBeacon(NetworkRouterProtocol.BeaconHeard received)
    {
        PeerId before = State.Component.Leader;
        State = Topology.HeardBeacon(State, received.Leader, received.Id, received.Via, Rules, _clock.Now);
        return State.Component.Leader != before;
    }

    public void OnDuplicateBeacon(NetworkRouterProtocol.BeaconRepeated repeated) =>
        State = Topology.HeardBeaconAgain(State, repeated.Id, repeated.Via);

    public void SentBeacon(FrameId beacon) => State = Topology.SentBeacon(State, beacon, Rules, _clock.Now);

    public void OnGossip(ScoringProtocol.Yield report) => State = Topology.HeardYield(State, report.Frames, report.Bearing, report.Own, _clock.Now);

    private ImmutableArray<TopologyEffect> Apply(Step step)
    {
        State = step.Next;
        return step.Effects;
    }
}
