using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Gives up links without splitting the component: one when the peer is over its limit, and all when it leaves.</summary>
internal static class LinkShedding
{
    public static bool IsOverLimit(TopologyState state, TopologyRules rules) => state.Links.Count > rules.MaxPeers;

    /// <summary>Whether the link count has crossed the limit, in either direction, and this has not been acted on yet.</summary>
    public static bool IsDelayed(TopologyState state, TopologyRules rules, MonotonicTime now) =>
        IsOverLimit(state, rules) ? !IsDue(state, rules, now) : state.CrowdedSince is not null;

    public static TopologyState Shed(TopologyState state, TopologyRules rules, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (!IsOverLimit(state, rules))
            return state.CrowdedSince is null ? state : state with { CrowdedSince = null };
        if (state.CrowdedSince is null)
            return state with { CrowdedSince = now };
        if (!IsDue(state, rules, now) || Victim(state, rules, now) is not { } victim)
            return state;
        GiveUp(state, victim, effects);
        return state with { CrowdedSince = now };
    }

    /// <summary>Asks the neighbours of a leaving peer to link in a chain, which replaces every path that led through it.</summary>
    /// <remarks>The chain follows the age of the links. Ordering it by id would link close ids, which splits a large network into clusters.</remarks>
    public static ImmutableArray<TopologyEffect> ChainNeighbours(TopologyState state, TopologyRules rules)
    {
        if (!rules.AutoDiscovery)
            return [];
        PeerId[] chain = [.. state.Links.Where(link => link.Value.IsOurs).OrderBy(link => link.Value.OpenedAt).Select(link => link.Key)];
        ImmutableArray<TopologyEffect>.Builder effects = ImmutableArray.CreateBuilder<TopologyEffect>();
        foreach ((PeerId one, PeerId next) in chain.Zip(chain.Skip(1)))
            Introduce(one, next, effects);
        return effects.DrainToImmutable();
    }

    private static bool IsDue(TopologyState state, TopologyRules rules, MonotonicTime now) => now - state.CrowdedSince >= rules.ShedAfter;

    // Split the edge to the victim: the neighbour with the fewest links takes over our end. A legacy peer does not support handovers, so it gets a
    // 1.1.3 eviction notice.
    private static void GiveUp(TopologyState state, PeerId victim, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (!state.Links[victim].IsOurs)
        {
            effects.Add(new TopologyEffect.Close(victim, LinkReasons.Evicted, Notify: true));
            return;
        }

        if (HandoverTarget(state, victim) is { } target)
            Introduce(victim, target, effects);
        effects.Add(new TopologyEffect.Close(victim, LinkReasons.HandedOver, Notify: false));
    }

    private static void Introduce(PeerId one, PeerId other, ImmutableArray<TopologyEffect>.Builder effects)
    {
        effects.Add(new TopologyEffect.HandOver(one, [other]));
        effects.Add(new TopologyEffect.HandOver(other, [one]));
    }

    private static PeerId? Victim(TopologyState state, TopologyRules rules, MonotonicTime now)
    {
        // An idle link goes first. If other links forward gossip, a new link must do so too before another is closed for it.
        IdleLinkPolicy relays = IdleLinkPolicy.For(rules);
        if (relays.WorstIdleLink(state, now) is { } idle)
            return idle;
        int relaying = relays.RelayingLinks(state, now);
        bool mustWait = relaying > 0 && (relaying <= 2 || relaying < state.Links.Count);
        if (mustWait)
            return null;

        PeerId? best = null;
        foreach ((PeerId peer, OpenLink link) in state.Links)
        {
            bool needsUs = relaying > 0 && link.RemoteLinks <= 2;
            bool isSpared = needsUs || relays.IsOnTrial(link, now);
            if (!isSpared && Beacons.IsRedundant(state, peer, link, rules, now) && (best is null || IsBetterVictim(state, peer, best.Value)))
                best = peer;
        }

        return best;
    }

    // Prefer a partial neighbour, then one with more links, then a non-random link, then the farther peer.
    private static bool IsBetterVictim(TopologyState state, PeerId left, PeerId right)
    {
        OpenLink one = state.Links[left], other = state.Links[right];
        int byLinks = (one.RemoteLinks ?? 0).CompareTo(other.RemoteLinks ?? 0);
        if (byLinks != 0)
            return byLinks > 0;
        return one.IsRandom != other.IsRandom ? other.IsRandom : PeerId.CompareDistance(state.Self, left, right) > 0;
    }

    private static PeerId? HandoverTarget(TopologyState state, PeerId victim)
    {
        PeerId? neediest = null;
        foreach ((PeerId peer, OpenLink link) in state.Links)
        {
            bool isNeedy = peer != victim && link.IsOurs && link.RemoteLinks < 2;
            if (isNeedy && (neediest is null || link.RemoteLinks < state.Links[neediest.Value].RemoteLinks))
                neediest = peer;
        }

        return neediest;
    }
}
