using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Selects the link that a peer at its link limit closes in favour of a nearer peer.</summary>
/// <remarks>
/// 1.1.3 evicts the farthest link for a strictly nearer peer; a native peer keeps random and non-redundant links. A native newcomer causes an
/// eviction only if it is among the nearest peers. Otherwise most random links chosen by the other end would eventually be evicted.
/// </remarks>
internal static class Eviction
{
    public static PeerId? Victim(TopologyState state, PeerId newcomer, bool isNative, TopologyRules rules, MonotonicTime now)
    {
        if (!rules.Eviction || !rules.XorRouting || state.UsedSlots > rules.MaxPeers)
            return null;

        // The evicted peer would look for another link in turn, which is not worth waking a quiet network for.
        if (isNative && state.Component.IsQuiet(rules, now))
            return null;
        if (isNative && state.Links.Keys.Count(peer => PeerId.CompareDistance(state.Self, peer, newcomer) < 0) >= rules.NearLinks)
            return null;

        PeerId? farthest = null;
        foreach ((PeerId peer, OpenLink link) in state.Links)
        {
            if (MayEvict(state, peer, link, isNative, rules, now)
                && (farthest is null || PeerId.CompareDistance(state.Self, peer, farthest.Value) > 0))
                farthest = peer;
        }

        return farthest is { } victim && PeerId.CompareDistance(state.Self, newcomer, victim) < 0 ? victim : null;
    }

    private static bool MayEvict(TopologyState state, PeerId peer, OpenLink link, bool forNative, TopologyRules rules, MonotonicTime now) =>
        !IsRandom(state, peer, link)
        && Beacons.IsRedundant(state, peer, link, rules, now)
        && !IdleLinkPolicy.For(rules).IsNeeded(state, link, forNative, now);

    // Each peer keeps one random link; if none was chosen randomly, the oldest counts as random.
    private static bool IsRandom(TopologyState state, PeerId peer, OpenLink link) =>
        link.IsRandom
        || (!state.Links.Values.Any(other => other.IsRandom) && !state.Links.Any(
            other => other.Key != peer && other.Value.OpenedAt <= link.OpenedAt));
}
