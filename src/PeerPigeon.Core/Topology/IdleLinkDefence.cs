using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The defence against idle links: a neighbour must forward gossip to keep its link.</summary>
/// <remarks>
/// <para>
/// A neighbour with other links receives most gossip over them too, so it sends us each frame, a duplicate or its id. One that sends none of these
/// while others do is idle: it forwards nothing, or we are its only neighbour. It is not penalized, since the last peer of a chain has nothing to
/// forward. But its link does not count, we seek a random replacement, and it is closed when room is needed.
/// </para>
/// <para>The settings call such a link barren, and one that relays a bearing one.</para>
/// </remarks>
internal sealed class IdleLinkDefence(TopologyRules rules) : IdleLinkPolicy
{
    private const int EnoughRelays = 2;

    public override bool IsOn => true;

    public override int RelayingLinks(TopologyState state, MonotonicTime now)
    {
        var relaying = 0;
        foreach ((_, OpenLink link) in state.Links)
            relaying += Relays(link, now) ? 1 : 0;
        return relaying;
    }

    public override int IdleLinks(TopologyState state, MonotonicTime now)
    {
        var idle = 0;
        foreach ((_, OpenLink link) in state.Links)
            idle += IsIdle(link, now) ? 1 : 0;
        return idle;
    }

    /// <summary>The idle link that missed the most frames; null if another was closed a moment ago.</summary>
    public override PeerId? WorstIdleLink(TopologyState state, MonotonicTime now)
    {
        if (state.IdleLinkTimers.NextClose > now)
            return null;
        (PeerId Peer, int Missed)? worst = null;
        foreach ((PeerId peer, OpenLink link) in state.Links)
        {
            if (IsIdle(link, now) && !state.Attempts.ContainsKey(peer) && (worst is null || link.Relay.Missed > worst.Value.Missed))
                worst = (peer, link.Relay.Missed);
        }

        return worst?.Peer;
    }

    public override TopologyState GiveUp(TopologyState state, PeerId idle, MonotonicTime now)
    {
        state = LinkEvents.Lost(state, idle, onPurpose: true, rules, now);
        state = state with { IdleLinkTimers = state.IdleLinkTimers with { NextClose = now + rules.ReliefPause } };
        return KnownPeers.Ban(state, idle, now + rules.ShunFor, rules, now);
    }

    // An idle link would be closed to make room for an introduced peer.
    public override bool RefusesUnproven(TopologyState state, bool isUnsolicited, MonotonicTime now) =>
        Unproven(state) >= Math.Max(rules.UnprovenLinks, rules.MaxPeers / 2) && (isUnsolicited || WorstIdleLink(state, now) is null);

    // Nearness can be faked, so a forwarding link stays. Legacy peers can get room only by eviction, so one is closed for them if two others forward
    // too.
    public override bool IsNeeded(TopologyState state, OpenLink link, bool forNative, MonotonicTime now) =>
        Relays(link, now) && (forNative || RelayingLinks(state, now) <= EnoughRelays);

    // A peer that we chose gets a trial period to show that it forwards.
    public override bool IsOnTrial(OpenLink link, MonotonicTime now) =>
        !link.IsIncoming && link.Relay.LastAt is null && now - link.OpenedAt < rules.BarrenAfter;

    /// <remarks>
    /// An eclipsed peer receives nothing, which looks the same as a quiet network. So a random peer is tried, with backoff while nothing arrives at
    /// all. If there is no room, the link that has been silent longest is closed.
    /// </remarks>
    public override TopologyState SeekRelay(TopologyState state, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (state.Links.IsEmpty)
            return state;
        int relaying = RelayingLinks(state, now);
        if (relaying >= Math.Min(EnoughRelays, rules.TargetLinks))
            return state.IdleLinkTimers.NextTrial is null ? state : WithTrial(state, next: null, pause: default);
        if (state.IdleLinkTimers.NextTrial is not { } due)
            return WithTrial(state, now + rules.TrialBase, rules.TrialBase);
        if (due > now || Candidates(state, now) is not { Length: > 0 } candidates)
            return state;

        if (state.UsedSlots >= rules.MaxLinksWithReserve)
        {
            if (LongestSilent(state, now) is not { } silent)
                return state;
            effects.Add(new TopologyEffect.Close(silent, LinkReasons.Barren, Notify: false));
            state = GiveUp(state, silent, now);
        }

        // If some links carry traffic, a forwarding peer exists. If all are silent, the network may just be quiet.
        bool isSilent = RelayingLinks(state, now) == 0;
        TimeSpan pause = isSilent ? TimeSpan.FromTicks(Math.Min(2 * state.IdleLinkTimers.TrialPause.Ticks, rules.TrialCap.Ticks)) : rules.TrialBase;
        state = WithTrial(state, now + pause, pause);
        return Handshakes.Offer(state, candidates[random.Next(candidates.Length)], LinkNeed.Links, isRandom: true, now, effects);
    }

    private static TopologyState WithTrial(TopologyState state, MonotonicTime? next, TimeSpan pause) =>
        state with { IdleLinkTimers = state.IdleLinkTimers with { NextTrial = next, TrialPause = pause } };

    private static int Unproven(TopologyState state) =>
        state.Links.Values.Count(link => link is { IsIncoming: true, Relay.LastAt: null }) + state.Attempts.Values.Count(attempt => !attempt.IsOffer);

    private bool Relays(OpenLink link, MonotonicTime now) => link.Relay.LastAt is { } at && now - at < rules.BearingFor;

    private bool IsIdle(OpenLink link, MonotonicTime now) => link.Relay.Missed >= rules.BarrenFrames && now - SilentSince(link) >= rules.BarrenAfter;

    private static MonotonicTime SilentSince(OpenLink link) => link.Relay.LastAt ?? link.OpenedAt;

    private PeerId[] Candidates(TopologyState state, MonotonicTime now) =>
    [
        .. state.Known
            .Where(
                known => known.Value is { IsIntroduced: true, Traits.IsOurs: true } && Handshakes.MayOffer(state, known.Key, known.Value, rules, now))
            .Select(known => known.Key),
    ];

    private PeerId? LongestSilent(TopologyState state, MonotonicTime now)
    {
        (PeerId Peer, MonotonicTime Since)? longest = null;
        foreach ((PeerId peer, OpenLink link) in state.Links)
        {
            MonotonicTime since = SilentSince(link);
            if (now - since >= rules.BarrenAfter && !state.Attempts.ContainsKey(peer) && (longest is null || since < longest.Value.Since))
                longest = (peer, since);
        }

        return longest?.Peer;
    }
}
