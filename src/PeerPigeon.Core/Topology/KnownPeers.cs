using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Maintains a network's bounded tables of discovered peers and banned peers.</summary>
internal static class KnownPeers
{
    public static TopologyState Discovered(
        TopologyState state, PeerId peer, PeerTraits traits, TopologyRules rules, MonotonicTime now, bool isIntroduced = true)
    {
        if (peer.SameBytes(state.Self))
            return state;

        KnownPeer known = state.Known.TryGetValue(peer, out KnownPeer? before)
            ? before with
            {
                Traits = before.Traits.Or(traits),
                LastHeard = now,
                RetryAt = before.IsAbsent ? now : MonotonicTime.Earlier(before.RetryAt, now + rules.RetryBase),
                Failures = 0,
                IsAbsent = false,
            }
            : new(traits, now, now, now, Failures: 0);
        known = known with { IsIntroduced = known.IsIntroduced || isIntroduced };

        // After an outage of the hub, this peer may belong to another component.
        if (isIntroduced && !known.IsInComponent && state.Component.NextProbe > now + (2 * rules.MergeProbe))
            state = state with { Component = state.Component with { NextProbe = now + rules.MergeProbe } };
        return state with { Known = (before is null ? WithRoom(state, rules, now) : state.Known).SetItem(peer, known) };
    }

    /// <summary>Records which known peers are members that the overlay reaches.</summary>
    /// <param name="isMember">True for a member, false for a peer that is gone or suspected, and null if the member list cannot tell.</param>
    /// <param name="isViewPartial">Whether the member list is partial.</param>
    public static TopologyState OnMembers(TopologyState state, Func<PeerId, bool?> isMember, bool isViewPartial) => state with
    {
        IsViewPartial = isViewPartial,
        Known = state.Known.SetItems(state.Known
            .Where(known => isMember(known.Key) == !known.Value.IsInComponent)
            .Select(known => KeyValuePair.Create(known.Key, known.Value with { IsInComponent = !known.Value.IsInComponent }))),
    };

    public static TopologyState Vanished(TopologyState state, PeerId peer)
    {
        if (!state.Links.ContainsKey(peer))
            return state with { Known = state.Known.Remove(peer), Handovers = state.Handovers.Remove(peer) };
        return state.Known.TryGetValue(peer, out KnownPeer? known)
            ? state with { Known = state.Known.SetItem(peer, known with { IsAbsent = true }) }
            : state;
    }

    public static TopologyState Ban(TopologyState state, PeerId peer, MonotonicTime until, TopologyRules rules, MonotonicTime now)
    {
        ImmutableSortedDictionary<PeerId, MonotonicTime> banned = state.Shunned;
        if (banned.Count >= rules.KnownPeers)
        {
            banned = banned.RemoveRange(banned.Where(entry => entry.Value <= now).Select(entry => entry.Key));
            if (banned.Count >= rules.KnownPeers)
                banned = banned.Remove(banned.MinBy(entry => entry.Value).Key);
        }

        return state with { Shunned = banned.SetItem(peer, until) };
    }

    public static bool IsBanned(TopologyState state, PeerId peer, MonotonicTime now) =>
        !state.Shunned.IsEmpty && state.Shunned.TryGetValue(peer, out MonotonicTime until) && until > now;

    private static ImmutableSortedDictionary<PeerId, KnownPeer> WithRoom(TopologyState state, TopologyRules rules, MonotonicTime now)
    {
        ImmutableSortedDictionary<PeerId, KnownPeer> known = state.Known;
        if (known.Count < rules.KnownPeers)
            return known;

        (PeerId Peer, MonotonicTime SeenAt)? oldest = null;
        foreach ((PeerId peer, KnownPeer entry) in known)
        {
            if (state.Links.ContainsKey(peer) || state.Attempts.ContainsKey(peer))
                continue;
            if (now - entry.LastHeard >= rules.KnownAge)
                known = known.Remove(peer);
            else if (oldest is null || entry.LastHeard < oldest.Value.SeenAt)
                oldest = (peer, entry.LastHeard);
        }

        return known.Count < rules.KnownPeers || oldest is null ? known : known.Remove(oldest.Value.Peer);
    }
}
