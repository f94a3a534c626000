using System.Collections.Immutable;
using PeerPigeon.Protocol;
using Step = (PeerPigeon.Core.TopologyState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.TopologyEffect> Effects);

namespace PeerPigeon.Core;

/// <summary>Applies link events to the topology state: links that opened or closed, and reports from neighbours.</summary>
internal static class LinkEvents
{
    public static TopologyState Opened(TopologyState state, PeerId peer, MonotonicTime now)
    {
        LinkAttempt? attempt = state.Attempts.GetValueOrDefault(peer);
        KnownPeer? known = state.Known.GetValueOrDefault(peer);
        bool isNative = known is { Traits.IsOurs: true };
        var link = new OpenLink(isNative, now, IsRandom: attempt is { IsRandom: true }, RemoteLinks: null, Redundant: null)
        {
            IsIncoming = attempt is not { IsOffer: true },
            IsStranger = attempt is { IsStranger: true },
        };
        known ??= new(new(isNative, CanLink: true), now, now, now, Failures: 0);
        return state with
        {
            Attempts = state.Attempts.Remove(peer),
            Handovers = state.Handovers.Remove(peer),
            Links = state.Links.SetItem(peer, link),
            Known = state.Known.SetItem(peer, known with { Failures = 0, LastHeard = now, RetryAt = now, IsAbsent = false }),
            Component = state.Links.IsEmpty ? Component.Alone(state.Self, now) : state.Component with { Misses = 0 },
        };
    }

    public static TopologyState Lost(TopologyState state, PeerId peer, bool onPurpose, TopologyRules rules, MonotonicTime now)
    {
        if (!state.Links.TryGetValue(peer, out OpenLink? link))
            return state;

        state = Handshakes.ResetBackoff(state, rules, now);
        if (!onPurpose)
            state = AllowFormerNeighbours(state, peer);
        ImmutableSortedDictionary<PeerId, KnownPeer> known = state.Known.TryGetValue(peer, out KnownPeer? entry)
            ? state.Known.SetItem(peer, entry with
            {
                FirstHeard = now,
                LastHeard = now,
                RetryAt = now + (onPurpose || entry.IsAbsent ? rules.RetryCap : rules.RetryBase),
            })
            : state.Known;

        // Legacy peers carry no beacons.
        Component component = (link.IsOurs ? Beacons.OnChange(state.Component, rules, now) : state.Component) with { Misses = 0 };
        return state with
        {
            Links = state.Links.Remove(peer),
            Known = known,
            // Without the branch that led to the leader, any other link may be the only way there: none is redundant until the next beacon.
            Component = component.Parent == peer ? component with { Parent = null, Beacon = null } : component,
        };
    }

    public static Step LeftNetwork(TopologyState state, PeerId peer)
    {
        ImmutableArray<TopologyEffect> effects = state.Links.ContainsKey(peer)
            ? [new TopologyEffect.Close(peer, LinkReasons.LeftNetwork, Notify: false)]
            : state.Attempts.ContainsKey(peer) ? [new TopologyEffect.Abandon(peer, LinkReasons.LeftNetwork)]
            : [];
        TopologyState next = state with
        {
            Known = state.Known.Remove(peer),
            Attempts = state.Attempts.Remove(peer),
            Handovers = state.Handovers.Remove(peer),
        };
        return (AllowFormerNeighbours(next, peer), effects);
    }

    public static TopologyState OnLinkCount(TopologyState state, PeerId peer, int links)
    {
        if (!state.Links.TryGetValue(peer, out OpenLink? link))
            return state;
        return state with { Links = state.Links.SetItem(peer, link with { IsOurs = true, RemoteLinks = links }) };
    }

    public static TopologyState OnGossip(
        TopologyState state, int frames, ImmutableSortedSet<PeerId> relaying, ImmutableSortedDictionary<PeerId, int> own, MonotonicTime now)
    {
        ImmutableSortedDictionary<PeerId, OpenLink>.Builder links = state.Links.ToBuilder();
        foreach ((PeerId peer, OpenLink link) in state.Links)
            links[peer] = link with { Relay = relaying.Contains(peer) ? new(now, 0) : link.Relay.Missing(frames - own.GetValueOrDefault(peer)) };
        return state with { Links = links.ToImmutable() };
    }

    public static TopologyState HandedOver(TopologyState state, PeerId from, ImmutableArray<PeerId> peers, TopologyRules rules, MonotonicTime now)
    {
        if (!state.Links.ContainsKey(from))
            return state;

        foreach (PeerId peer in peers)
        {
            if (peer.SameBytes(state.Self) || state.Links.ContainsKey(peer) || state.Attempts.ContainsKey(peer))
                continue;
            state = KnownPeers.Discovered(state, peer, PeerTraits.Ours, rules, now);
            state = state with { Handovers = state.Handovers.Add(peer), Known = state.Known.SetItem(peer, state.Known[peer] with { RetryAt = now }) };
        }

        return state;
    }

    // Links that were shed while more peers ran are needed again. With a single link, one more stop would cut this peer off during their pause.
    private static TopologyState AllowFormerNeighbours(TopologyState state, PeerId gone)
    {
        if (state.Links.Remove(gone).Count != 1)
            return state;
        IEnumerable<KeyValuePair<PeerId, KnownPeer>> allowed = state.Known
            .Where(known => known.Value is { Traits.IsOurs: true, Failures: 0, IsAbsent: false })
            .Select(known => KeyValuePair.Create(known.Key, known.Value with { RetryAt = known.Value.LastHeard }));
        return state with { Known = state.Known.SetItems(allowed) };
    }
}
