using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The duties of a component's leader: sending beacons, and probing for other components to merge with.</summary>
/// <remarks>It offers a link to peers that it has none with, and names its component. A peer of another one accepts, even when full.</remarks>
internal static class ComponentLeader
{
    // The longest pauses between probes while no link changes: with a peer that may be in another component, and without one.
    private static readonly TimeSpan SuspectProbeCap = TimeSpan.FromMinutes(2), IdleProbeCap = TimeSpan.FromMinutes(30);

    public static TopologyState Lead(
        TopologyState state, TopologyRules rules, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (state.Component.Leader != state.Self || state.Links.IsEmpty || state.Component.IsYielding(now))
            return state;
        if (now >= state.Component.BeaconDue(rules) && !state.Component.IsQuiet(rules, now))
            effects.Add(new TopologyEffect.SendBeacon());
        return rules.AutoDiscovery && now >= state.Component.ProbeDue(rules) ? Probe(state, rules, random, now, effects) : state;
    }

    /// <summary>Probes whether a peer belongs to another component. If there is no room for the merging link, begins to make room.</summary>
    /// <remarks>
    /// A leader cannot learn which of its links are redundant, so it keeps them all. A leader at its link limit therefore stops sending beacons until
    /// another peer leads, whose beacons reveal them.
    /// </remarks>
    public static TopologyState Ask(
        TopologyState state, PeerId peer, TopologyRules rules, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (!state.Known.TryGetValue(peer, out KnownPeer? known) || !IsProbeCandidate(state, peer, known))
            return state;
        if (state.UsedSlots < rules.MaxLinksWithReserve)
            return Handshakes.Offer(state, peer, LinkNeed.Merge, isRandom: true, now, effects);
        MonotonicTime yieldsUntil = now + rules.BeaconExpiry + (3 * rules.BeaconInterval);
        return state.Component.Leader < state.Self
            ? state
            : state with { Component = Beacons.OnChange(state.Component, rules, now) with { YieldsUntil = yieldsUntil } };
    }

    /// <summary>The time of the next beacon or probe, or of the leader timeout if another peer leads.</summary>
    public static MonotonicTime NextDeadline(TopologyState state, TopologyRules rules, MonotonicTime now)
    {
        Component component = state.Component;
        if (component.IsQuiet(rules, now))
            return component.Leader == state.Self && rules.AutoDiscovery ? component.ProbeDue(rules) : now + IdleProbeCap;
        if (component.Leader != state.Self)
            return component.ExpiresAt(rules);
        if (state.Links.IsEmpty)
            return now + IdleProbeCap;
        if (component.IsYielding(now))
            return component.YieldsUntil!.Value;
        return MonotonicTime.Earlier(component.BeaconDue(rules), component.ProbeDue(rules));
    }

    private static TopologyState Probe(
        TopologyState state, TopologyRules rules, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        Component component = state.Component;
        bool isQuiet = component.IsQuiet(rules, now);
        KeyValuePair<PeerId, KnownPeer>[] others = [.. state.Known.Where(known => IsProbeCandidate(state, known.Key, known.Value))];
        TimeSpan pause = TimeSpan.FromTicks(Math.Min(rules.MergeProbe.Ticks / 4 << Math.Min(component.Misses, 10), rules.MergeProbe.Ticks));
        if (isQuiet)
            (others, pause) = SelectWhileQuiet(state, others, now - component.WokeAt!.Value, rules);
        state = state with { Component = component with { NextProbe = now + pause * (0.75 + (random.NextDouble() / 2)) } };
        return others.Length == 0 || state.UsedSlots >= rules.MaxLinksWithReserve
            ? state
            : Handshakes.Offer(state, others[random.Next(others.Length)].Key, LinkNeed.Merge, isRandom: true, now, effects);
    }

    // The pause grows with the age of the last change, so a partition heals within a fraction of the time that it has lasted.
    private static (KeyValuePair<PeerId, KnownPeer>[] Candidates, TimeSpan Pause) SelectWhileQuiet(
        TopologyState state, KeyValuePair<PeerId, KnownPeer>[] others, TimeSpan quietFor, TopologyRules rules)
    {
        KeyValuePair<PeerId, KnownPeer>[] suspects = Array.FindAll(others, known => !known.Value.IsInComponent);
        if (Array.FindAll(suspects, known => known.Value.Failures == 0) is { Length: > 0 } untried)
            return (untried, rules.MergeProbe);

        // A handshake can outlast the pause. Its peer is no candidate meanwhile, but is still a reason to look again soon.
        bool awaitsSuspect = state.Attempts.Keys.Any(peer => state.Known.GetValueOrDefault(peer) is { IsInComponent: false });
        if (suspects.Length > 0 || awaitsSuspect)
            return (suspects, Limit(quietFor / 16, SuspectProbeCap));

        // A legacy peer cannot tell that it is in the same component, and would accept the link.
        return (Array.FindAll(others, known => known.Value.Traits.IsOurs), Limit(quietFor * 4, IdleProbeCap));

        TimeSpan Limit(TimeSpan pause, TimeSpan cap) => TimeSpan.FromTicks(Math.Max(Math.Min(pause.Ticks, cap.Ticks), rules.MergeProbe.Ticks));
    }

    private static bool IsProbeCandidate(TopologyState state, PeerId peer, KnownPeer known) =>
        known is { Traits: { IsOurs: true, CanLink: true }, IsAbsent: false } && !state.Links.ContainsKey(peer) && !state.Attempts.ContainsKey(peer);
}
