using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Offers links to legacy peers, so that they stay connected to the native peers.</summary>
/// <remarks>
/// Legacy peers with enough links seek no more and ignore beacons, so a fully linked group of them would stay isolated. A native peer without a
/// legacy neighbour therefore offers to the nearest one. Every peer also occasionally offers to a legacy peer to which it is the nearest native peer,
/// because a legacy peer evicts its farthest link for a nearer one.
/// </remarks>
internal static class LegacyContact
{
    private const int MaxCandidates = 4;

    /// <summary>Whether there are legacy peers to offer links to.</summary>
    public static bool IsSought(TopologyState state, TopologyRules rules)
    {
        if (!rules.AutoDiscovery || !rules.OffersToJavaScript)
            return false;
        foreach ((_, KnownPeer known) in state.Known)
        {
            if (!known.Traits.IsOurs)
                return true;
        }

        return false;
    }

    public static TopologyState Seek(
        TopologyState state, TopologyRules rules, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (!rules.OffersToJavaScript || state.UsedSlots >= rules.MaxLinksWithReserve)
            return state;

        var isNeighbour = false;
        List<PeerId>? candidates = null;
        foreach ((PeerId peer, KnownPeer known) in state.Known)
        {
            if (known.Traits.IsOurs)
                continue;
            if (state.Attempts.ContainsKey(peer))
                return state;
            isNeighbour |= state.Links.ContainsKey(peer);
            if (Handshakes.MayOffer(state, peer, known, rules, now))
                (candidates ??= []).Add(peer);
        }

        if (candidates is null || (isNeighbour && random.NextDouble() >= rules.MingleChance))
            return state;
        candidates.Sort((left, right) => PeerId.CompareDistance(state.Self, left, right));
        foreach (PeerId peer in candidates.Take(isNeighbour ? MaxCandidates : 1))
        {
            if (!isNeighbour || IsNearestNative(state, peer))
                return Handshakes.Offer(state, peer, LinkNeed.None, isRandom: false, now, effects);
        }

        return state;
    }

    // Only a greater id can push its way in, so smaller ones do not count.
    private static bool IsNearestNative(TopologyState state, PeerId legacy)
    {
        foreach ((PeerId peer, KnownPeer known) in state.Known)
        {
            if (known.Traits.IsOurs && peer > legacy && PeerId.CompareDistance(legacy, peer, state.Self) < 0)
                return false;
        }

        return true;
    }
}
