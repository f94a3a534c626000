using System.Collections.Immutable;
using PeerPigeon.Protocol;
using Step = (PeerPigeon.Core.TopologyState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.TopologyEffect> Effects);

namespace PeerPigeon.Core;

/// <summary>The link policy of one network, as pure functions: which peers get offers, which offers are accepted, which links are closed.</summary>
/// <remarks>
/// <para>
/// Three rules keep a network connected (docs/internals/algorithms.md, "Links"). A full peer accepts one with fewer than two links and then
/// gives up a link that is known to be redundant. At least one link of each peer is random. The leader of each component keeps asking
/// others whether they belong to another one, and joins the two.
/// </para>
/// <para>
/// <see cref="KnownPeers"/>, <see cref="LinkEvents"/> and <see cref="Beacons"/> apply events. <see cref="LinkAdmission"/> answers offers.
/// <see cref="Decide"/> runs the other rules in order.
/// </para>
/// </remarks>
internal static class Topology
{
    /// <summary>
    /// Runs the link rules and returns their effects. Call it at <see cref="NextDeadline"/> and after each event.
    /// </summary>
    /// <param name="state">The current state.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="random">The random number source.</param>
    /// <param name="now">The time.</param>
    public static Step Decide(TopologyState state, TopologyRules rules, Random random, MonotonicTime now)
    {
        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        state = Beacons.ForgetSilentLeader(state, rules, now);
        state = Handshakes.GiveUpStale(state, rules, now, effects);
        state = LinkSeeking.TakeHandovers(state, rules, now, effects);
        if (rules.AutoDiscovery)
        {
            state = LinkSeeking.SeekLinks(state, rules, random, now, effects);
            state = LegacyContact.Seek(state, rules, random, now, effects);
            state = IdleLinkPolicy.For(rules).SeekRelay(state, random, now, effects);
        }

        state = ComponentLeader.Lead(state, rules, random, now, effects);
        state = LinkShedding.Shed(state, rules, now, effects);
        return (state, effects.DrainToImmutable());
    }

    /// <summary>The time until which only new input changes a decision, except for an optional extra offer by a peer with enough links.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="now">The time.</param>
    /// <returns>Always later than <paramref name="now"/>. While something is under way it is the next moment, and the caller sets the pace.</returns>
    public static MonotonicTime NextDeadline(TopologyState state, TopologyRules rules, MonotonicTime now)
    {
        MonotonicTime nextMoment = now + TimeSpan.FromTicks(1);
        bool isChanging = !state.Attempts.IsEmpty || !state.Handovers.IsEmpty;
        if (isChanging || IdleLinkPolicy.For(rules).IsOn || LegacyContact.IsSought(state, rules) || LinkShedding.IsDelayed(state, rules, now))
        {
            return nextMoment;
        }

        MonotonicTime deadline = ComponentLeader.NextDeadline(state, rules, now);
        // Redundant links become known with each beacon.
        MonotonicTime soon = now + (rules.BeaconInterval / 2);
        if (LinkShedding.IsOverLimit(state, rules))
            deadline = MonotonicTime.Earlier(deadline, soon);
        bool isInNeed = LinkSeeking.IsInNeed(state, rules);
        if ((isInNeed || LinkSeeking.IsLacking(state, rules)) && LinkSeeking.NextOffer(state, now) is { } offer)
            deadline = MonotonicTime.Earlier(deadline, isInNeed ? offer : MonotonicTime.Later(offer, soon));
        return deadline > now ? deadline : nextMoment;
    }

    /// <summary><see cref="NextDeadline"/>, or the distant past while something is under way.</summary>
    /// <inheritdoc cref="NextDeadline" path="/param" />
    public static MonotonicTime CalmUntil(TopologyState state, TopologyRules rules, MonotonicTime now) =>
        NextDeadline(state, rules, now) is var deadline && deadline - now > TimeSpan.FromTicks(1) ? deadline : MonotonicTime.MinValue;

    /// <summary>A peer offers a link. The first effect is Accept, Refuse or Ignore.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="peer">The offering peer.</param>
    /// <param name="isOurs">Whether it understands the frames between native peers.</param>
    /// <param name="need">Why it wants the link.</param>
    /// <param name="component">The leader of its component, if the offer names it.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="now">The time.</param>
    public static Step Offered(
        TopologyState state, PeerId peer, bool isOurs, LinkNeed need, PeerId? component, TopologyRules rules, MonotonicTime now) =>
        LinkAdmission.Answer(state, new(peer, isOurs, need, component), rules, now);

    /// <summary>Asks a peer that may belong to another component, and joins the two if it does. The leader does so by itself.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="peer">The peer to probe.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="now">The time.</param>
    public static Step Merge(TopologyState state, PeerId peer, TopologyRules rules, MonotonicTime now)
    {
        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        state = ComponentLeader.Ask(state, peer, rules, now, effects);
        return (state, effects.DrainToImmutable());
    }

    /// <summary>Records a peer of this network that was introduced, announced itself or was discovered through the mesh.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="peer">The discovered peer.</param>
    /// <param name="traits">Its reported capabilities.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="now">The time.</param>
    /// <param name="isIntroduced">Whether the hub or a neighbour introduced it.</param>
    public static TopologyState Discovered(
        TopologyState state, PeerId peer, PeerTraits traits, TopologyRules rules, MonotonicTime now, bool isIntroduced = true) =>
        KnownPeers.Discovered(state, peer, traits, rules, now, isIntroduced);

    /// <summary>
    /// Records that the peer's hub session ended. It is forgotten, or marked absent if it is still linked, to avoid useless offers.
    /// </summary>
    public static TopologyState Vanished(TopologyState state, PeerId peer) => KnownPeers.Vanished(state, peer);

    /// <summary>Bans a peer until the given time.</summary>
    public static TopologyState Shun(TopologyState state, PeerId peer, MonotonicTime until, TopologyRules rules, MonotonicTime now) =>
        KnownPeers.Ban(state, peer, until, rules, now);

    /// <summary>Whether a pending offer cannot have reached the peer, because it was not connected to the hub.</summary>
    public static bool OffersInVain(TopologyState state, PeerId peer) => Handshakes.IsOfferUndeliverable(state, peer);

    /// <summary>A handshake succeeded.</summary>
    public static TopologyState Opened(TopologyState state, PeerId peer, MonotonicTime now) => LinkEvents.Opened(state, peer, now);

    /// <summary>A handshake failed or was refused. The peer is retried later, and the peers that it suggested are tried sooner.</summary>
    public static TopologyState Failed(
        TopologyState state, PeerId peer, string reason, ImmutableArray<PeerId> tryInstead, TopologyRules rules, MonotonicTime now) =>
        Handshakes.Failed(state, peer, reason, tryInstead, rules, now);

    /// <summary>Records a closed link. After a deliberate close, the peer gets no offer for a while.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="peer">The remote.</param>
    /// <param name="onPurpose">Whether either side closed the link deliberately.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="now">The time.</param>
    public static TopologyState Lost(TopologyState state, PeerId peer, bool onPurpose, TopologyRules rules, MonotonicTime now) =>
        LinkEvents.Lost(state, peer, onPurpose, rules, now);

    /// <summary>Removes a peer that left the network, and closes its link or handshake.</summary>
    public static Step LeftNetwork(TopologyState state, PeerId peer) => LinkEvents.LeftNetwork(state, peer);

    /// <summary>Records the link count that a native neighbour reported.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="peer">The neighbour.</param>
    /// <param name="links">Its number of links.</param>
    public static TopologyState HeardLinks(TopologyState state, PeerId peer, int links) => LinkEvents.OnLinkCount(state, peer, links);

    /// <summary>The link count to report to neighbours: the links that forward gossip, or all links while there is no traffic.</summary>
    public static int LinksToTell(TopologyState state, TopologyRules rules, MonotonicTime now) =>
        IdleLinkPolicy.For(rules).RelayingLinks(state, now) is > 0 and var relaying ? relaying : state.Links.Count;

    /// <summary>Updates each link's forwarding statistics after new gossip arrived.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="passed">The number of new frames since the last call.</param>
    /// <param name="bearing">The neighbours that delivered or announced one of them from another origin.</param>
    /// <param name="own">How many of them each neighbour originated; these do not count as missed by that neighbour.</param>
    /// <param name="now">The time.</param>
    public static TopologyState HeardYield(
        TopologyState state, int passed, ImmutableSortedSet<PeerId> bearing, ImmutableSortedDictionary<PeerId, int> own, MonotonicTime now) =>
        LinkEvents.OnGossip(state, passed, bearing, own, now);

    /// <summary>A neighbour gives up its link to us, or to those named, and asks us to link with them instead.</summary>
    public static TopologyState HandedOver(TopologyState state, PeerId from, ImmutableArray<PeerId> peers, TopologyRules rules, MonotonicTime now) =>
        LinkEvents.HandedOver(state, from, peers, rules, now);

    /// <summary>A beacon arrived for the first time.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="leader">The origin of the beacon.</param>
    /// <param name="beacon">The frame's id.</param>
    /// <param name="through">The link on which it arrived.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="now">The time.</param>
    public static TopologyState HeardBeacon(
        TopologyState state, PeerId leader, FrameId beacon, PeerId through, TopologyRules rules, MonotonicTime now) =>
        Beacons.OnReceived(state, leader, beacon, through, rules, now);

    /// <summary>A beacon arrived again, over another link.</summary>
    public static TopologyState HeardBeaconAgain(TopologyState state, FrameId beacon, PeerId through) => Beacons.OnDuplicate(state, beacon, through);

    /// <summary>Our own beacon went out under this id.</summary>
    public static TopologyState SentBeacon(TopologyState state, FrameId beacon, TopologyRules rules, MonotonicTime now) =>
        Beacons.Sent(state, beacon, rules, now);
}
