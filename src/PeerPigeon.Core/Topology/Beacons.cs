using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Handles leader beacons, which identify the peer's connected component and its redundant links.</summary>
/// <remarks>
/// The peer with the smallest id in a component floods a beacon every few seconds; a peer that receives a smaller id than its own stops sending. That
/// id names the component. The links on which peers first receive a beacon form a spanning tree, so a link that delivers a duplicate is redundant and
/// can be closed. Both facts hold until a link changes, so beacons pause a few seconds after the last change, and a wake notice resumes them.
/// </remarks>
internal static class Beacons
{
    public static TopologyState OnReceived(
        TopologyState state, PeerId leader, FrameId beacon, PeerId through, TopologyRules rules, MonotonicTime now)
    {
        state = ForgetSilentLeader(state, rules, now);
        return leader == state.Self || !IsLeader(state, leader, now)
            ? state
            : state with { Component = state.Component with { Leader = leader, HeardAt = now, Beacon = beacon, Parent = through } };
    }

    // The smallest id leads. While we yield leadership, the smallest of the other ids leads.
    private static bool IsLeader(TopologyState state, PeerId sender, MonotonicTime now) => state.Component.IsYielding(now)
        ? sender <= state.Component.Leader || state.Component.Leader == state.Self
        : sender <= state.Component.Leader && sender < state.Self;

    public static TopologyState OnDuplicate(TopologyState state, FrameId beacon, PeerId through) =>
        beacon == state.Component.Beacon && through != state.Component.Parent && state.Links.TryGetValue(through, out OpenLink? link)
            ? state with { Links = state.Links.SetItem(through, link with { Redundant = beacon }) }
            : state;

    public static TopologyState Sent(TopologyState state, FrameId beacon, TopologyRules rules, MonotonicTime now) => state with
    {
        Component = state.Component with
        {
            HeardAt = now,
            Beacon = beacon,
            Parent = null,
            NextBeacon = now + rules.BeaconInterval,
            // Measured from the start of leadership. If each own beacon postponed the first probe, it would never be sent.
            NextProbe = state.Component.ProbeDue(rules),
        },
    };

    /// <summary>Takes over as leader when the leader's beacons time out, until a smaller id is received.</summary>
    public static TopologyState ForgetSilentLeader(TopologyState state, TopologyRules rules, MonotonicTime now) =>
        state.Component.Leader != state.Self && now >= state.Component.ExpiresAt(rules) && !state.Component.IsQuiet(rules, now)
            ? state with { Component = Component.Alone(state.Self, now) with { WokeAt = state.Component.WokeAt, NeedsWake = true } }
            : state;

    /// <summary>When to flood a wake notice; null if none is needed. Changes in quick succession share one.</summary>
    public static MonotonicTime? WakeDue(TopologyState state, TopologyRules rules) => state.Component.NeedsWake && !state.Links.IsEmpty
        ? state.Component.WokeAt + (rules.BeaconInterval / 2) ?? MonotonicTime.MinValue
        : null;

    /// <summary>Records a wake notice that was sent or received.</summary>
    public static TopologyState OnWake(TopologyState state, TopologyRules rules, MonotonicTime now)
    {
        Component component = Resume(state.Component, rules, now);
        return state with { Component = component with { WokeAt = now, NeedsWake = false } };
    }

    /// <summary>Records a change that may alter the component or its spanning tree.</summary>
    public static Component OnChange(Component component, TopologyRules rules, MonotonicTime now) =>
        Resume(component, rules, now) with { NeedsWake = true };

    /// <summary>Whether the component stays connected without this link.</summary>
    /// <remarks>
    /// A link that delivered a duplicate of the latest beacon is not in that beacon's spanning tree. The component stays connected even if all such
    /// links close.
    /// </remarks>
    public static bool IsRedundant(TopologyState state, PeerId peer, OpenLink link, TopologyRules rules, MonotonicTime now) =>
        link.IsOurs
        && link.Redundant is { } beacon
        && beacon == state.Component.Beacon
        && peer != state.Component.Parent
        && (now - state.Component.HeardAt < rules.BeaconInterval + rules.BeaconInterval || state.Component.IsQuiet(rules, now));

    // The leader gets the full timeout again, and probes regain their short interval.
    private static Component Resume(Component component, TopologyRules rules, MonotonicTime now) => component.IsQuiet(rules, now)
        ? component with { ResumedAt = now, NextProbe = now + rules.MergeProbe }
        : component;
}
