using System.Collections.Immutable;
using PeerPigeon.Protocol;
using Step = (PeerPigeon.Core.TopologyState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.TopologyEffect> Effects);

namespace PeerPigeon.Core;

/// <summary>A peer's offer of a link.</summary>
/// <param name="IsNative">Whether it is a native peer.</param>
/// <param name="Need">Why it wants the link.</param>
/// <param name="Component">The leader of its component, if the offer names it.</param>
internal readonly record struct IncomingOffer(PeerId Peer, bool IsNative, LinkNeed Need, PeerId? Component);

/// <summary>Decides whether an incoming link offer is accepted, and which link is closed to make room for it.</summary>
internal static class LinkAdmission
{
    private const int MaxAlternatives = 4;

    /// <summary>The first effect is Accept, Refuse or Ignore.</summary>
    public static Step Answer(TopologyState state, IncomingOffer offer, TopologyRules rules, MonotonicTime now)
    {
        PeerId peer = offer.Peer;
        if (peer.SameBytes(state.Self))
            return (state, [new TopologyEffect.Ignore(peer, "own id")]);
        if (KnownPeers.IsBanned(state, peer, now))
            return Refuse(state, peer, LinkReasons.Shunned);

        bool isUnsolicited = state.Known.GetValueOrDefault(peer) is not { IsIntroduced: true };
        state = KnownPeers.Discovered(state, peer, new(offer.IsNative, CanLink: true), rules, now, isIntroduced: false);

        // Both offered at once: the greater id's offer stands, as in 1.1.3.
        if (state.Attempts.GetValueOrDefault(peer) is { IsOffer: true } && state.Self > peer)
            return (state, [new TopologyEffect.Ignore(peer, LinkReasons.Glare)]);
        if (!offer.IsNative && rules.OffersToJavaScript && state.Self > peer)
            return OfferInstead(state, peer, rules, now);
        if (offer.Need == LinkNeed.Merge && IsSameComponent(state, offer, rules, now) && !state.Links.ContainsKey(peer))
            return Refuse(state, peer, LinkReasons.SameComponent);
        return FindSlot(state, offer, isUnsolicited, rules, now);
    }

    // While beacons pause, peers that need them elect a leader among themselves. Only the member list shows that such a peer is connected.
    private static bool IsSameComponent(TopologyState state, IncomingOffer offer, TopologyRules rules, MonotonicTime now) =>
        offer.Component == state.Component.Leader
        || (state.Component.IsQuiet(rules, now) && state.Known[offer.Peer] is { Traits.IsOurs: false } known
            && (known.IsInComponent || state.IsViewPartial));

    private static Step FindSlot(TopologyState state, IncomingOffer offer, bool isUnsolicited, TopologyRules rules, MonotonicTime now)
    {
        PeerId peer = offer.Peer;
        // An offer from a linked peer means that it has lost its end of the link, so the new link replaces the old one.
        bool hasSlot = state.Links.ContainsKey(peer) || state.Attempts.ContainsKey(peer);
        IdleLinkPolicy relays = IdleLinkPolicy.For(rules);
        if (!hasSlot && ((isUnsolicited && IsFullOfUnsolicited(state, rules)) || relays.RefusesUnproven(state, isUnsolicited, now)))
            return Refuse(state, peer, LinkReasons.MaxPeersReached);

        bool isMerge = offer.Need == LinkNeed.Merge || (offer.Component is { } other && other != state.Component.Leader);
        TopologyState accepted = Handshakes.Accept(state, peer, isMerge, isUnsolicited, now);
        int taken = state.UsedSlots - (hasSlot ? 1 : 0);
        bool inNeed = offer.Need != LinkNeed.None || !offer.IsNative;
        if (taken < (inNeed ? rules.MaxLinksWithReserve : rules.MaxPeers))
            return (accepted, [new TopologyEffect.Accept(peer)]);
        if (inNeed && !isUnsolicited && relays.WorstIdleLink(state, now) is { } idle)
            return (relays.GiveUp(accepted, idle, now), [
                new TopologyEffect.Accept(peer), new TopologyEffect.Close(idle, LinkReasons.Barren, Notify: false)]);
        if (Eviction.Victim(state, peer, offer.IsNative, rules, now) is { } victim)
            return (accepted, [new TopologyEffect.Accept(peer), new TopologyEffect.Close(victim, LinkReasons.Evicted, Notify: true)]);
        return Refuse(state, peer, LinkReasons.MaxPeersReached, NeighboursWithRoom(state, peer, rules));
    }

    private static Step Refuse(TopologyState state, PeerId peer, string reason, ImmutableArray<PeerId>? tryInstead = null) =>
        (state, [new TopologyEffect.Refuse(peer, reason, tryInstead ?? [])]);

    private static ImmutableArray<PeerId> NeighboursWithRoom(TopologyState state, PeerId peer, TopologyRules rules) =>
    [
        .. state.Links
            .Where(link => link.Value.IsOurs && link.Value.RemoteLinks < rules.MaxPeers && link.Key != peer)
            .Select(link => link.Key)
            .Take(MaxAlternatives),
    ];

    // Between legacy peers only the greater id's offer creates a link. The smaller id expects that offer, and its own only signals that it needs a
    // link.
    private static Step OfferInstead(TopologyState state, PeerId peer, TopologyRules rules, MonotonicTime now)
    {
        int taken = state.UsedSlots - (state.Links.ContainsKey(peer) ? 1 : 0);
        PeerId? victim = null;
        if (taken >= rules.MaxLinksWithReserve && (victim = Eviction.Victim(state, peer, isNative: false, rules, now)) is null)
            return Refuse(state, peer, LinkReasons.MaxPeersReached);

        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        effects.Add(new TopologyEffect.Ignore(peer, LinkReasons.OffersItself));
        state = Handshakes.Offer(state, peer, LinkNeed.None, isRandom: false, now, effects);
        if (victim is { } farthest)
            effects.Add(new TopologyEffect.Close(farthest, LinkReasons.Evicted, Notify: true));
        return (state, effects.ToImmutable());
    }

    // Unsolicited peers, which neither the hub nor a neighbour introduced, get only a share of the links. A peer without links accepts any.
    private static bool IsFullOfUnsolicited(TopologyState state, TopologyRules rules) =>
        !state.Links.IsEmpty && Unsolicited(state) >= Math.Max(1, (int)(rules.StrangerShare * rules.MaxPeers));

    private static int Unsolicited(TopologyState state) =>
        state.Links.Values.Count(link => link.IsStranger) + state.Attempts.Values.Count(attempt => attempt.IsStranger);
}
