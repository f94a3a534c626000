using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using Step = (PeerPigeon.Core.TopologyState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.TopologyEffect> Effects);

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Holds the link state of one network and passes each event to the policy for that link: the pure functions of <see cref="Topology"/> for the
/// overlay, <see cref="Uplinks"/> at a leaf, and <see cref="ServedLeaves"/> at its server. <see cref="LinkDecisions"/> performs the effects.
/// </summary>
internal sealed class NetworkTopology
{
    // While the servers are down, links carry work instead of gossip, so a busy member needs more than the overlay does.
    private const int MaxWantedLinks = 24;

    // A link that was opened for some work gets this long before it gives way to another.
    private static readonly TimeSpan MinWantedLinkAge = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DirectPathLifetime = TimeSpan.FromSeconds(30);

    private readonly TopologyRules _rules;
    private readonly TopologyRules _passiveRules;
    private readonly TopologyRules _waitingRules;
    private readonly Random _random;
    private readonly IActorClock _clock;
    private readonly PeerId _self;
    private readonly ServedLeaves _leaves;
    private readonly WantedLinks _wanted = new();
    private readonly bool _isServer;
    private HashSet<PeerIdentity> _members = [];
    private bool _listsServer;
    private MonotonicTime _directPathUntil;
    private Uplinks? _uplinks;      // null unless this peer is a leaf

    /// <summary>Starts with no known peers.</summary>
    public NetworkTopology(PeerId self, TopologyRules rules, NodeType type, Random random, IActorClock clock)
    {
        _self = self;
        _rules = rules;
        _random = random;
        _clock = clock;
        _passiveRules = rules with { AutoDiscovery = false };
        _isServer = type == NodeType.Server;
        _waitingRules = _passiveRules with { MaxPeers = Math.Max(rules.MaxPeers, MaxWantedLinks) };
        _leaves = new(type == NodeType.Server ? rules.ServerLeaves : rules.MemberLeaves, rules.AttemptTimeout);
        _uplinks = type == NodeType.Leaf ? new(rules, clock.Now) : null;
        State = TopologyState.Start(self, clock.Now);
    }

    /// <summary>The overlay.</summary>
    public TopologyState State { get; private set; }

    /// <summary>Whether this peer answers offers but makes none.</summary>
    public bool IsPassive { get; set; }

    /// <summary>Whether this peer makes no offers, because its managed network has not admitted it yet.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>Whether only links can carry this peer's offers, because it has lost its hub and has no other signaling path.</summary>
    public bool SignalsOnlyOverLinks { get; set; }

    /// <summary>Finds out whether the network is known to have a server, which may be down.</summary>
    public Func<bool> KnowsServer { private get; init; } = static () => false;

    /// <inheritdoc cref="KnowsServer" />
    public bool HasServers => KnowsServer();

    /// <summary>Whether the network has servers, and this peer reaches none of them.</summary>
    public bool AwaitsServer => !ReachesServer && HasServers;

    /// <summary>Whether this peer is a leaf that awaits a server, and knows of other leaves to which it makes no offers.</summary>
    public bool WaitsWithLeaves => IsActiveLeaf && AwaitsServer && OtherLeaves.Any();

    /// <summary>The number of known peers that are present, if all of them are legacy peers; otherwise 0.</summary>
    public int OnlyLegacyPeers => State.Known.Values.Any(known => known is { IsAbsent: false, Traits.IsOurs: true })
        ? 0
        : State.Known.Values.Count(known => !known.IsAbsent);

    public IEnumerable<PeerId> ServerUplinks => _uplinks?.ServerLinks ?? [];

    /// <summary>Whether this peer seeks links in the overlay. A leaf does so only without an uplink, and if the network has no server.</summary>
    public bool IsInOverlay => _uplinks is null || (_uplinks.IsStandalone && !HasServers);

    public TopologyRules Rules
    {
        get
        {
            if (!IsInOverlay)
                return HasServers ? _waitingRules : _passiveRules;
            return MayOffer ? _rules : _passiveRules;
        }
    }

    /// <summary>The peers with an open link, in any role.</summary>
    public IEnumerable<PeerId> Links => State.Links.Keys.Concat(_leaves.Links).Concat(_uplinks?.Links ?? Enumerable.Empty<PeerId>());

    /// <summary>The peers with a handshake in progress, in any role.</summary>
    public IEnumerable<PeerId> Attempts => State.Attempts.Keys.Concat(_leaves.Attempts).Concat(_uplinks?.Attempts ?? []);

    /// <summary>Whether there are no links and no handshakes in progress.</summary>
    public bool IsEmpty => !Links.Any() && !Attempts.Any();

    /// <summary>The link count that is advertised to neighbours.</summary>
    public int AdvertisedLinks => Topology.LinksToTell(State, Rules, Now);

    /// <summary>When the next decision is due if no event arrives.</summary>
    public MonotonicTime NextDeadline => new[]
    {
        Topology.NextDeadline(State, Rules, Now), Beacons.WakeDue(State, _rules), _leaves.NextDeadline, _uplinks?.NextDeadline(SeeksUplinks),
        Wanted().Min(want => (MonotonicTime?)want.Due),
    }.Min()!.Value;

    // All other times in this class belong to the topology types of PeerPigeon.Core.
    private MonotonicTime Now => _clock.Now;

    // An offer that cannot be delivered would only delay the next one, and report its peer as unreachable.
    // Without a hub, a server that answers at its address is also the only way back from a fallback.
    private bool MayOffer
    {
        get
        {
            if (IsWaiting)
                return false;
            if (!SignalsOnlyOverLinks)
                return !IsPassive;
            bool hasDirectPath = Now < _directPathUntil;
            return hasDirectPath || (!IsPassive && Links.Any());
        }
    }

    private bool ReachesServer => _isServer || _listsServer || ServerUplinks.Any();

    private bool IsActiveLeaf => _uplinks is not null && !IsPassive;

    private bool SeeksUplinks => MayOffer && _rules.AutoDiscovery;

    private IEnumerable<PeerId> OtherLeaves =>
        State.Known.Where(known => known.Value.Traits is { IsOurs: true, CanLink: true } && !_uplinks!.IsCandidate(known.Key))
            .Select(known => known.Key);

    /// <summary>Whether there is a link with the peer, or a handshake.</summary>
    public bool HasLinkOrHandshake(PeerId peer) => IsLinked(peer) || HasHandshake(peer);

    public bool IsLinked(PeerId peer) => State.Links.ContainsKey(peer) || _leaves.Links.Contains(peer) || IsUplink(peer);

    public bool IsUplink(PeerId peer) => _uplinks?.Links.Contains(peer) == true;

    public bool IsKnown(PeerId peer) => State.Known.ContainsKey(peer) || _uplinks?.IsCandidate(peer) == true;

    /// <summary>Whether our offer was sent while the peer could not receive it, and so cannot succeed.</summary>
    public bool IsOfferUndeliverable(PeerId peer) => Topology.OffersInVain(State, peer) || _uplinks?.IsUndeliverable(peer) == true;

    /// <summary>Forgets all peers.</summary>
    public void Reset()
    {
        State = TopologyState.Start(_self, Now);
        _uplinks = _uplinks is null ? null : new(_rules, Now);
    }

    /// <param name="isRelayed">Whether the link to a peer runs through a relay.</param>
    public ImmutableArray<TopologyEffect> Decide(Func<PeerId, bool> isRelayed)
    {
        MonotonicTime now = Now;
        if (IsPassive)
            State = State with { Handovers = [] };      // peers that leave together must not link with each other
        if (_uplinks is null)
            return [.. _leaves.Expire(now), .. Apply(Topology.Decide(State, Rules, _random, now)), .. OfferWanted(now)];

        ImmutableArray<TopologyEffect> effects = _uplinks.Decide(
            SeeksUplinks, peer => State.Attempts.ContainsKey(peer) || KnownPeers.IsBanned(State, peer, now), isRelayed, _random, now);

        // A leaf with an uplink leaves the overlay. The overlay's policy then runs again, or its last deadlines would stay overdue forever.
        bool hasLeftOverlay = State.Links.IsEmpty && State.Attempts.IsEmpty && State.Handovers.IsEmpty;
        if (_uplinks.Links.Count > 0 && !hasLeftOverlay)
        {
            State = State with { Handovers = [] };
            return
            [
                .. effects, .. State.Links.Keys.Select(peer => new TopologyEffect.Close(peer, LinkReasons.Leaf, Notify: !State.Links[peer].IsOurs)),
                .. State.Attempts.Keys.Select(peer => new TopologyEffect.Abandon(peer, LinkReasons.Leaf)),
            ];
        }

        // A peer has one handshake at a time, and the one for an uplink takes precedence.
        ImmutableArray<TopologyEffect> overlay = Apply(Topology.Decide(State, Rules, _random, now));
        State = State with { Attempts = State.Attempts.RemoveRange(_uplinks.Attempts) };
        return
        [
            .. effects, .. overlay.Where(effect => effect is not TopologyEffect.Offer offer || !_uplinks.IsAttempt(offer.Peer)), .. OfferWanted(now),
        ];
    }

    /// <summary>Records members that this peer has work for while it <see cref="AwaitsServer"/>.</summary>
    public void Want(IEnumerable<PeerId> members)
    {
        foreach (PeerId member in members.Where(member => !_members.Contains(member)).Take(MaxWantedLinks))
            _wanted.Add(member, Now);
    }

    /// <summary>Two of the leaves that the hub has introduced to this leaf.</summary>
    public IEnumerable<PeerId> SampleLeaves() =>
        _uplinks is null || _members.Count >= 2 ? [] : OtherLeaves.OrderBy(leaf => leaf.GetHashCode() ^ _self.GetHashCode()).Take(2);

    /// <inheritdoc cref="WantedLinks.OnLan" />
    public void OnLan(PeerId peer, bool isPresent) => _wanted.OnLan(peer, isPresent, Now);

    /// <summary>A new session at the regular hub has begun.</summary>
    public void OnHubJoined()
    {
        _uplinks?.OnHubJoined(_wanted.IsInLan);
    }

    /// <summary>Records a server that can be reached without a hub.</summary>
    public void OnServerAnswered(PeerId server)
    {
        _directPathUntil = Now + DirectPathLifetime;
        _uplinks?.Add(server, isServer: true);
        _uplinks?.OnPresent(server, Now);
        if (_uplinks is null)
            State = Topology.Discovered(State, server, PeerTraits.Ours, Rules, Now);
    }

    /// <summary>Records whether a peer counts as a server, after a change of the roster.</summary>
    public void SetServer(PeerId peer, bool isServer)
    {
        bool isNew = _uplinks?.IsCandidate(peer) == false;
        if (isServer || !isNew)
            _uplinks?.Add(peer, isServer);
        if (isNew)
            _uplinks!.OnAbsent(peer);
    }

    /// <summary>Returns whether a wake notice is due, and records it as sent.</summary>
    public bool TryTakeWake()
    {
        if (!(Beacons.WakeDue(State, _rules) <= Now))
            return false;
        OnWake();
        return true;
    }

    public void OnWake() => State = Beacons.OnWake(State, _rules, Now);

    /// <summary>Offers a link to a peer that may belong to another component.</summary>
    public ImmutableArray<TopologyEffect> Merge(PeerId peer) => IsInOverlay ? Apply(Topology.Merge(State, peer, Rules, Now)) : [];

    /// <summary>Seeks a link to a member whose broadcasts the neighbours lack too.</summary>
    public ImmutableArray<TopologyEffect> CatchUpWith(PeerId origin)
    {
        bool mayBeMember = _members.Contains(origin) || State.IsViewPartial;
        return mayBeMember && !HasLinkOrHandshake(origin) ? Apply(LinkSeeking.CatchUpWith(State, origin, Rules, Now)) : [];
    }

    /// <inheritdoc cref="LinkShedding.ChainNeighbours" />
    public ImmutableArray<TopologyEffect> ChainNeighbours() => LinkShedding.ChainNeighbours(State, _rules);

    public void Discovered(PeerId peer, ImmutableArray<string> capabilities, bool canLink)
    {
        bool isNative = capabilities.Contains(Capabilities.Topology);
        if (canLink && isNative && !capabilities.Contains(Capabilities.Leaf))
            _uplinks?.Add(peer, capabilities.Contains(Capabilities.Server));
        _uplinks?.OnPresent(peer, Now);
        _wanted.OnPresent(peer, Now);
        State = Topology.Discovered(State, peer, new PeerTraits(isNative, canLink), Rules, Now);
        ForgetIfLeaf(peer);
    }

    /// <summary>Records the network size that the hub reports.</summary>
    public void OnCount(int peers) => _uplinks?.NetworkSize = peers;

    /// <summary>Records which known peers the overlay reaches.</summary>
    public void OnMembers(MembersProtocol.MembersChanged changed)
    {
        Dictionary<PeerIdentity, bool?> reachable = [];
        foreach (PeerId gone in changed.Gone)
            reachable[gone] = false;
        foreach (MemberFact member in changed.Members)
            reachable[member.Id] = !member.IsSuspected;
        MemberFact[] present = [.. changed.Members.Where(member => member.SeenUntil is null)];
        bool listedServer = _listsServer;
        _members = [.. present.Select(member => member.Id)];
        _listsServer = present.Any(member => member.Capabilities.Contains(Capabilities.Server));
        if (_listsServer && !listedServer)
            _wanted.OnServed(Now);
        State = KnownPeers.OnMembers(State, peer => reachable.GetValueOrDefault(peer, changed.IsPartial ? null : false), changed.IsPartial);
    }

    /// <summary>Records a server of the member list as a candidate for an uplink.</summary>
    public void OnServer(MemberFact server) => _uplinks?.OnServer(server.Id, server.Incarnation, Now);

    public void SuggestUplink(PeerId peer)
    {
        // The hub itself reports whether a server is present.
        if (_uplinks?.IsServer(peer) != false)
            return;
        _uplinks.Add(peer, isServer: null);
        _uplinks.OnPresent(peer, Now);
    }

    /// <returns>The effects. The first one is the decision on the offer.</returns>
    public ImmutableArray<TopologyEffect> Offered(PeerId peer, OfferHints hints)
    {
        MonotonicTime now = Now;
        if (_uplinks?.IsAttempt(peer) == true)
            return [new TopologyEffect.Ignore(peer, LinkReasons.Glare)];
        if (_uplinks is not null && !LeafAccepts(_uplinks, hints.Need))
            return [new TopologyEffect.Refuse(peer, hints.IsNative ? LinkReasons.Leaf : LinkReasons.MaxPeersReached, [.. _uplinks.Links])];

        if (hints.Need != LinkNeed.Uplink || peer.SameBytes(_self) || KnownPeers.IsBanned(State, peer, now))
        {
            bool hasWork = _uplinks is not null && hints is { IsNative: true, Need: LinkNeed.Handover } && HasServers;
            if (hasWork)
                State = Topology.Discovered(State, peer, PeerTraits.Ours, Rules, now);
            ImmutableArray<TopologyEffect> effects = Apply(Topology.Offered(State, peer, hints.IsNative, hints.Need, hints.Component, Rules, now));

            // The peer repeats its offer, and then finds room.
            if (hasWork && effects[0] is TopologyEffect.Refuse { Reason: LinkReasons.MaxPeersReached } && FindReplaceable(now) is { } oldest)
                effects = effects.Add(new TopologyEffect.Close(oldest, LinkReasons.Leaf, Notify: false));
            if (effects[0] is TopologyEffect.Accept)
                _leaves.OnFailed(peer);
            ForgetIfLeaf(peer);
            return effects;
        }

        if (!_leaves.TryAccept(peer, now))
            return [new TopologyEffect.Refuse(peer, LinkReasons.MaxPeersReached, [])];
        State = State with { Attempts = State.Attempts.Remove(peer) };
        ForgetIfLeaf(peer);
        return [new TopologyEffect.Accept(peer)];
    }

    /// <returns>What the peer is to this one.</returns>
    public LinkRole Opened(PeerId peer)
    {
        // The hub may never have introduced a wanted member, and only a peer that is known to be native is sent a hello.
        if (_wanted.OnOpened(peer, Now))
            State = Topology.Discovered(State, peer, PeerTraits.Ours, Rules, Now, isIntroduced: false);
        if (_leaves.OnOpened(peer))
        {
            ForgetIfLeaf(peer);
            return LinkRole.Leaf;
        }

        if (_uplinks?.IsAttempt(peer) == true)
        {
            _uplinks.OnOpened(peer, Now);
            return LinkRole.Uplink;
        }

        // A spare link within the component leaves its leader and its spanning tree as they are.
        bool isFurtherLink = !State.Links.IsEmpty && State.Links.Count < _rules.MaxPeers;
        bool isSpare = isFurtherLink && State.Attempts.GetValueOrDefault(peer) is { IsMerge: false } && State.Component.IsQuiet(_rules, Now);
        State = Topology.Opened(State, peer, Now);
        if (State.Links[peer].IsOurs && !isSpare)
            OnNativeLink();
        return LinkRole.Peer;
    }

    public void Lost(PeerId peer, bool onPurpose)
    {
        _leaves.OnClosed(peer);
        _uplinks?.OnClosed(peer, isLost: !onPurpose, Now);
        State = Topology.Lost(State, peer, onPurpose, Rules, Now);
        ForgetIfLeaf(peer);
    }

    public ImmutableArray<TopologyEffect> LeftNetwork(PeerId peer)
    {
        _uplinks?.OnAbsent(peer);
        return Apply(Topology.LeftNetwork(State, peer));
    }

    public void Vanished(PeerId peer)
    {
        _uplinks?.OnAbsent(peer);
        State = Topology.Vanished(State, peer);
    }

    public void Failed(PeerId peer, string reason, ImmutableArray<PeerId> tryInstead)
    {
        if (_leaves.OnFailed(peer))
            return;
        foreach (PeerId uplink in tryInstead.Where(other => reason == LinkReasons.Leaf && !other.SameBytes(_self)))
            _uplinks?.Add(uplink, isServer: null);
        if (_uplinks?.IsAttempt(peer) == true)
            _uplinks.OnFailed(peer, reason, _random, Now);
        else
            State = Topology.Failed(State, peer, reason, tryInstead, Rules, Now);
        foreach (PeerId other in tryInstead)
            ForgetIfLeaf(other);
    }

    public void OnHello(RemotePeerProtocol.HelloHeard hello, bool isServer)
    {
        if (IsUplink(hello.Peer))
            _uplinks!.Add(hello.Peer, isServer);
        if (State.Links.GetValueOrDefault(hello.Peer) is { IsOurs: false })
            OnNativeLink();
        State = Topology.HeardLinks(State, hello.Peer, hello.Links);
    }

    public void HandedOver(PeerId peer, ImmutableArray<PeerId> peers)
    {
        State = Topology.HandedOver(State, peer, peers, Rules, Now);
        foreach (PeerId other in peers)
            ForgetIfLeaf(other);
    }

    public void Ban(PeerId peer, MonotonicTime until) => State = Topology.Shun(State, peer, until, Rules, Now);

    /// <returns>Whether the component has another leader now.</returns>
    public bool OnBeacon(NetworkRouterProtocol.BeaconHeard received)
    {
        PeerId before = State.Component.Leader;
        State = Topology.HeardBeacon(State, received.Leader, received.Id, received.Via, Rules, Now);
        return State.Component.Leader != before;
    }

    public void OnDuplicateBeacon(NetworkRouterProtocol.BeaconRepeated repeated) =>
        State = Topology.HeardBeaconAgain(State, repeated.Id, repeated.Via);

    public void SentBeacon(FrameId beacon) => State = Topology.SentBeacon(State, beacon, Rules, Now);

    public void OnGossip(ScoringProtocol.Yield report) => State = Topology.HeardYield(State, report.Frames, report.Bearing, report.Own, Now);

    private bool HasHandshake(PeerId peer) => State.Attempts.ContainsKey(peer) || _leaves.IsAttempt(peer) || _uplinks?.IsAttempt(peer) == true;

    // A leaf is nobody's uplink. While it looks for its own, it accepts only peers that have work for it during an outage of the servers.
    private bool LeafAccepts(Uplinks uplinks, LinkNeed need)
    {
        if (uplinks.IsStandalone)
            return need != LinkNeed.Uplink;
        return uplinks.Links.Count == 0 && need == LinkNeed.Handover && HasServers;
    }

    // A leaf with an uplink leaves this to that member.
    private IEnumerable<(PeerId Peer, MonotonicTime Due)> Wanted()
    {
        if (_wanted.IsEmpty || _uplinks?.Links.Count > 0)
            return [];
        return MayOffer && AwaitsServer ? _wanted.All().Where(want => NeedsOffer(want.Peer)) : [];
    }

    // The peers in a leaf's LAN can wait until a restart of the server has been ruled out.
    private bool NeedsOffer(PeerId wanted)
    {
        bool isReached = HasLinkOrHandshake(wanted) || _members.Contains(wanted);
        if (isReached || _uplinks?.IsCandidate(wanted) == true)
            return false;
        return !_wanted.IsInLan(wanted) || _uplinks?.IsStandalone == true;
    }

    private ImmutableArray<TopologyEffect> OfferWanted(MonotonicTime now)
    {
        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        foreach ((PeerId peer, _) in Wanted().Where(want => want.Due <= now).ToArray())
        {
            _wanted.OnOffered(peer, now);
            if (State.UsedSlots < _waitingRules.MaxLinksWithReserve && !KnownPeers.IsBanned(State, peer, now))
                State = Handshakes.Offer(State, peer, LinkNeed.Handover, isRandom: true, now, effects);
            else if (effects.Count == 0 && State.Attempts.IsEmpty && FindReplaceable(now) is { } oldest)
                effects.Add(new TopologyEffect.Close(oldest, LinkReasons.Leaf, Notify: false));
        }

        return effects.DrainToImmutable();
    }

    private PeerId? FindReplaceable(MonotonicTime now) => _uplinks is null ? null : State.Links
        .Where(link => now - link.Value.OpenedAt >= MinWantedLinkAge && !_wanted.IsInLan(link.Key))
        .OrderBy(link => link.Value.OpenedAt).Select(link => (PeerId?)link.Key).FirstOrDefault();

    private void OnNativeLink() => State = State with { Component = Beacons.OnChange(State.Component, _rules, Now) };

    // An offer for the overlay would replace the link to a leaf that this peer serves.
    private void ForgetIfLeaf(PeerId peer)
    {
        if ((_leaves.Links.Contains(peer) || _leaves.IsAttempt(peer)) && State.Known.ContainsKey(peer))
            State = State with { Known = State.Known.Remove(peer) };
    }

    private ImmutableArray<TopologyEffect> Apply(Step step)
    {
        State = step.Next;
        return step.Effects;
    }
}
