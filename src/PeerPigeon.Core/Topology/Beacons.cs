using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Handles leader beacons, which identify the peer's connected component and its redundant links.</summary>
/// <remarks>
/// The peer with the smallest id in a component floods a beacon every few seconds; a peer that receives a smaller id than its own stops sending. That
/// id names the component. The links on which peers first receive a beacon form a spanning tree, so a link that delivers a duplicate is redundant and
/// can be closed.
/// </remarks>
internal static class Beacons
{
    public static TopologyState OnReceived(
        TopologyState state, PeerId leader, FrameId beacon, PeerId through, TopologyRules rules, DateTimeOffset now)
    {
        state = ForgetSilentLeader(state, rules, now);
        return leader == state.Self || !IsLeader(state, leader, now)
            ? state
            : state with { Component = state.Component with { Leader = leader, HeardAt = now, Beacon = beacon, Parent = through } };
    }

    // The smallest id leads. While we yield leadership, the smallest of the other ids leads.
    private static bool IsLeader(TopologyState state, PeerId sender, DateTimeOffset now) => state.Component.IsYielding(now)
        ? sender <= state.Component.Leader || state.Component.Leader == state.Self
        : sender <= state.Component.Leader && sender < state.Self;

    public static TopologyState OnDuplicate(TopologyState state, FrameId beacon, PeerId through) =>
        beacon == state.Component.Beacon && through != state.Component.Parent && state.Links.TryGetValue(through, out OpenLink? link)
            ? state with { Links = state.Links.SetItem(through, link with { Redundant = beacon }) }
            : state;

    public static TopologyState Sent(TopologyState state, FrameId beacon, TopologyRules rules, DateTimeOffset now) => state with
    {
        Component = state.Component with
        {
            HeardAt = now,
            Beacon = beacon,
            Parent = null,
            NextBeacon = now + rules.BeaconInterval,
            // Counted from when we began to lead: a beacon of our own must not put the first probe off, or there never is one.
            NextProbe = state.Component.ProbeDue(rules),
        },
    };

    /// <summary>Takes over as leader when the leader's beacons time out, until a smaller id is received.</summary>
    public static TopologyState ForgetSilentLeader(TopologyState state, TopologyRules rules, DateTimeOffset now) =>
        state.Component.Leader != state.Self && now >= state.Component.ExpiresAt(rules)
            ? state with { Component = Component.Alone(state.Self, now) }
            : state;

    /// <summary>Whether the component stays connected without this link.</summary>
    /// <remarks>
    /// A link that delivered a duplicate of the latest beacon is not in that beacon's spanning tree. The component stays connected even if all such
    /// links close.
    /// </remarks>
    public static bool IsRedundant(TopologyState state, PeerId peer, OpenLink link, TopologyRules rules, DateTimeOffset now) =>
        link.IsOurs
        && link.Redundant is { } beacon
        && beacon == state.Component.Beacon
        && peer != state.Component.Parent
        && now - state.Component.HeardAt < rules.BeaconInterval + rules.BeaconInterval;
}
