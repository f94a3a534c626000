using System.Collections.Immutable;
using PeerPigeon.Protocol;
using Step = (PeerPigeon.Core.TopologyState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.TopologyEffect> Effects);

namespace PeerPigeon.Core;

/// <summary>
/// Decides whether this peer needs more links, and offers them: to fill free slots, replace idle links, keep two <see cref="FullNeighbours"/>,
/// complete handovers, and catch up on broadcasts.
/// </summary>
/// <remarks>A third of the links go to the nearest peers by XOR distance, and the rest to random peers.</remarks>
internal static class LinkSeeking
{
    /// <summary>Whether the peer has the minimum number of links.</summary>
    public static bool HasEnough(TopologyState state, TopologyRules rules) =>
        state.Links.Count - FullNeighbours.Others(state) >= Math.Max(FullNeighbours.Wanted, rules.MinPeers);

    /// <summary>Whether the peer has fewer links than its target and seeks more.</summary>
    public static bool IsLacking(TopologyState state, TopologyRules rules) => rules.AutoDiscovery && state.Links.Count < rules.TargetLinks;

    /// <summary>Whether links are sought at every opportunity.</summary>
    public static bool IsInNeed(TopologyState state, TopologyRules rules) =>
        rules.AutoDiscovery && (FullNeighbours.Others(state) > 0 || (IsLacking(state, rules) && !HasEnough(state, rules)));

    /// <summary>The earliest time at which a known peer may get an offer; null if there is no such peer.</summary>
    public static MonotonicTime? NextOffer(TopologyState state, MonotonicTime now) => state.Known
        .Where(known => known.Value.Traits.CanLink && !state.Links.ContainsKey(known.Key))
        .Min(known => (MonotonicTime?)(state.Links.IsEmpty && known.Value.Failures == 0 ? now : known.Value.RetryAt));

    /// <summary>Offers links to the peers that a neighbour handed over, using reserve links if needed.</summary>
    /// <remarks>The neighbour sends the handover to both peers; the greater id offers at once.</remarks>
    public static TopologyState TakeHandovers(
        TopologyState state, TopologyRules rules, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (state.Handovers.IsEmpty)
            return state;
        foreach (PeerId peer in state.Handovers)
        {
            if (!state.Known.TryGetValue(peer, out KnownPeer? known) || now - known.LastHeard >= rules.AttemptTimeout)
                state = state with { Handovers = state.Handovers.Remove(peer) };
            else if (state.UsedSlots < rules.MaxLinksWithReserve && Handshakes.MayOffer(state, peer, known, rules, now))
                state = Handshakes.Offer(state, peer, LinkNeed.Handover, isRandom: true, now, effects);
        }

        return state;
    }

    /// <summary>Offers a link to the origin of missing broadcasts, using a reserve link if needed.</summary>
    /// <remarks>A peer without a free slot asks its oldest neighbour to do so, which was on the same side of the split.</remarks>
    public static Step CatchUpWith(TopologyState state, PeerId origin, TopologyRules rules, MonotonicTime now)
    {
        if (!rules.AutoDiscovery || KnownPeers.IsBanned(state, origin, now))
            return (state, []);
        if (state.UsedSlots >= rules.MaxLinksWithReserve)
        {
            IEnumerable<PeerId> oldest = state.Links.Where(link => link.Value.IsOurs).OrderBy(link => link.Value.OpenedAt).Select(link => link.Key);
            return (state, [.. oldest.Take(1).Select(neighbour => new TopologyEffect.HandOver(neighbour, [origin]))]);
        }

        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        state = KnownPeers.Discovered(state, origin, PeerTraits.Ours, rules, now, isIntroduced: false);
        state = Handshakes.Offer(state, origin, LinkNeed.Handover, isRandom: true, now, effects);
        return (state, effects.DrainToImmutable());
    }

    /// <summary>Makes an offer for every free link slot.</summary>
    public static TopologyState SeekLinks(
        TopologyState state, TopologyRules rules, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        int idle = IdleLinkPolicy.For(rules).IdleLinks(state, now);
        int slots = FreeSlots(state, rules, idle), forFull = SlotsForFullNeighbours(state, rules);
        if (Math.Max(slots, forFull) <= 0 || Candidates(state, rules, now) is not { } candidates)
            return state;

        // Exceed the target only for full neighbours; a slot that is free anyway can go to any peer.
        if (forFull > slots && candidates.FindAll(peer => state.Known[peer].Traits.IsOurs) is { Count: > 0 } full)
        {
            candidates = full;
            slots = forFull;
        }

        // If some links are already idle, prefer introduced peers.
        if (idle > 0 && candidates.Exists(peer => state.Known[peer].IsIntroduced))
            candidates.RemoveAll(peer => !state.Known[peer].IsIntroduced);
        return OfferTo(candidates, slots, state, rules, idle, random, now, effects);
    }

    private static int FreeSlots(TopologyState state, TopologyRules rules, int idle)
    {
        int lacking = rules.TargetLinks - state.UsedSlots + idle;
        return idle == 0 ? lacking : Math.Min(lacking, rules.MaxLinksWithReserve - state.UsedSlots);
    }

    private static int SlotsForFullNeighbours(TopologyState state, TopologyRules rules) => FullNeighbours.Others(state) is > 0 and var others
        ? Math.Min(Math.Min(FullNeighbours.Wanted, rules.TargetLinks) - state.UsedSlots + others, rules.MaxLinksWithReserve - state.UsedSlots)
        : 0;

    private static List<PeerId>? Candidates(TopologyState state, TopologyRules rules, MonotonicTime now)
    {
        // Skip native peers for a while after a full peer refused, provided we have enough links.
        bool sparesNative = state.NextSpareOffer > now && HasEnough(state, rules);
        List<PeerId>? candidates = null;
        foreach ((PeerId peer, KnownPeer known) in state.Known)
        {
            if (!(sparesNative && known.Traits.IsOurs) && Handshakes.MayOffer(state, peer, known, rules, now))
                (candidates ??= []).Add(peer);
        }

        return candidates;
    }

    private static TopologyState OfferTo(
        List<PeerId> candidates, int slots, TopologyState state, TopologyRules rules, int idle, Random random, MonotonicTime now,
        ImmutableArray<TopologyEffect>.Builder effects)
    {
        LinkNeed need = state.Links.Count - Math.Max(idle, FullNeighbours.Others(state)) < FullNeighbours.Wanted ? LinkNeed.Links : LinkNeed.None;
        int near = Near(state);
        bool wantsRandom = near == state.Links.Count + state.Attempts.Count;
        candidates.Sort((left, right) => PeerId.CompareDistance(state.Self, left, right));
        for (; slots > 0 && candidates.Count > 0; slots--)
        {
            bool isRandom = wantsRandom || !rules.XorRouting || near >= rules.NearLinks || idle > 0;
            int index = isRandom ? random.Next(candidates.Count) : 0;
            state = Handshakes.Offer(state, candidates[index], need, isRandom, now, effects);
            candidates.RemoveAt(index);
            wantsRandom = false;
            near += isRandom ? 0 : 1;
        }

        return state;
    }

    // Incoming links count as near: the peer may have chosen us by distance, and one extra random link does no harm.
    private static int Near(TopologyState state)
    {
        var near = 0;
        foreach ((_, OpenLink link) in state.Links)
            near += link.IsRandom ? 0 : 1;
        foreach ((_, LinkAttempt attempt) in state.Attempts)
            near += attempt.IsRandom ? 0 : 1;
        return near;
    }
}
