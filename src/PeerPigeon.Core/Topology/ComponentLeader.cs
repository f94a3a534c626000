using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The duties of a component's leader: sending beacons, and probing for other components to merge with.</summary>
/// <remarks>It offers a link to peers that it has none with, and names its component. A peer of another one accepts, even when full.</remarks>
internal static class ComponentLeader
{
    public static TopologyState Lead(
        TopologyState state, TopologyRules rules, Random random, DateTimeOffset now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (state.Component.Leader != state.Self || state.Links.IsEmpty || state.Component.IsYielding(now))
            return state;
        if (now >= state.Component.BeaconDue(rules))
            effects.Add(new TopologyEffect.SendBeacon());
        return rules.AutoDiscovery && now >= state.Component.ProbeDue(rules) ? Probe(state, rules, random, now, effects) : state;
    }

    /// <summary>Probes whether a peer belongs to another component. If there is no room for the merging link, begins to make room.</summary>
    /// <remarks>
    /// A leader cannot learn which of its links are redundant, so it keeps them all. A leader at its link limit therefore stops sending beacons until
    /// another peer leads, whose beacons reveal them.
    /// </remarks>
    public static TopologyState Ask(
        TopologyState state, PeerId peer, TopologyRules rules, DateTimeOffset now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (!state.Known.TryGetValue(peer, out KnownPeer? known) || !IsProbeCandidate(state, peer, known))
            return state;
        if (state.UsedSlots < rules.MaxLinksWithReserve)
            return Handshakes.Offer(state, peer, LinkNeed.Merge, isRandom: true, now, effects);
        return state.Component.Leader < state.Self
            ? state
            : state with { Component = state.Component with { YieldsUntil = now + rules.BeaconExpiry + (3 * rules.BeaconInterval) } };
    }

    /// <summary>The time of the next beacon or probe, or of the leader timeout if another peer leads.</summary>
    public static DateTimeOffset NextDeadline(TopologyState state, TopologyRules rules, DateTimeOffset now)
    {
        Component component = state.Component;
        if (component.Leader != state.Self)
            return component.ExpiresAt(rules);
        if (state.Links.IsEmpty)
            return now + rules.BeaconExpiry;
        if (component.IsYielding(now))
            return component.YieldsUntil!.Value;
        return Times.Earlier(component.BeaconDue(rules), component.ProbeDue(rules));
    }

    private static TopologyState Probe(
        TopologyState state, TopologyRules rules, Random random, DateTimeOffset now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        Component component = state.Component;
        TimeSpan pause = TimeSpan.FromTicks(Math.Min(rules.MergeProbe.Ticks / 4 << Math.Min(component.Misses, 10), rules.MergeProbe.Ticks));
        state = state with { Component = component with { NextProbe = now + pause * (0.75 + (random.NextDouble() / 2)) } };
        if (state.UsedSlots >= rules.MaxLinksWithReserve)
            return state;

        PeerId[] others =
        [
            .. state.Known
                .Where(known => IsProbeCandidate(state, known.Key, known.Value))
                .Select(known => known.Key),
        ];
        return others.Length == 0 ? state : Handshakes.Offer(state, others[random.Next(others.Length)], LinkNeed.Merge, isRandom: true, now, effects);
    }

    private static bool IsProbeCandidate(TopologyState state, PeerId peer, KnownPeer known) =>
        known is { Traits: { IsOurs: true, CanLink: true }, IsAbsent: false } && !state.Links.ContainsKey(peer) && !state.Attempts.ContainsKey(peer);
}
