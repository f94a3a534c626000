using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Tracks a network's link handshakes: when an offer is allowed, timeouts, and the backoff after failures.</summary>
internal static class Handshakes
{
    private const int PromptSpareOffers = 3, PromptRetries = 20;

    // Every offer costs a few kB through the hub, so those that a peer can do without become this rare.
    private static readonly TimeSpan IdleRetryCap = TimeSpan.FromHours(1);

    /// <summary>Whether an offer to this peer can succeed now, and the local peer is the one to make it.</summary>
    public static bool MayOffer(TopologyState state, PeerId peer, KnownPeer known, TopologyRules rules, MonotonicTime now) =>
        known.Traits.CanLink
        && (known.RetryAt <= now || IsLastResort(state, known, rules, now))
        && !state.Links.ContainsKey(peer)
        && !state.Attempts.ContainsKey(peer)
        && !KnownPeers.IsBanned(state, peer, now)
        && IsOurTurn(state, peer, known, rules, now);

    public static TopologyState Offer(
        TopologyState state, PeerId peer, LinkNeed need, bool isRandom, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        effects.Add(new TopologyEffect.Offer(peer, need));
        return state with
        {
            Attempts = state.Attempts.SetItem(peer, new(now, IsOffer: true, isRandom, IsMerge: need == LinkNeed.Merge)),
            Handovers = state.Handovers.Remove(peer),
        };
    }

    public static TopologyState Accept(TopologyState state, PeerId peer, bool isMerge, bool isUnsolicited, MonotonicTime now) =>
        state with { Attempts = state.Attempts.SetItem(peer, new(now, IsOffer: false, IsRandom: false, isMerge) { IsStranger = isUnsolicited }) };

    public static bool IsOfferUndeliverable(TopologyState state, PeerId peer) =>
        state.Attempts.GetValueOrDefault(peer) is { IsOffer: true } && state.Known.GetValueOrDefault(peer) is null or { IsAbsent: true };

    public static TopologyState GiveUpStale(
        TopologyState state, TopologyRules rules, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        if (state.Attempts.IsEmpty)
            return state;
        foreach ((PeerId peer, LinkAttempt attempt) in state.Attempts)
        {
            if (now - attempt.StartedAt < rules.AttemptTimeout)
                continue;
            effects.Add(new TopologyEffect.Abandon(peer, LinkReasons.Timeout));
            state = Failed(state, peer, LinkReasons.Timeout, [], rules, now);
        }

        return state;
    }

    public static TopologyState Failed(
        TopologyState state, PeerId peer, string reason, ImmutableArray<PeerId> tryInstead, TopologyRules rules, MonotonicTime now)
    {
        bool wasMerge = state.Attempts.GetValueOrDefault(peer) is { IsMerge: true };
        TopologyState next = state with { Attempts = state.Attempts.Remove(peer), Handovers = state.Handovers.Remove(peer) };

        // A leaf that is served does not need this peer, and makes its own offers when that changes.
        if (reason == LinkReasons.Leaf)
            next = next with { Known = next.Known.Remove(peer) };
        else if (next.Known.TryGetValue(peer, out KnownPeer? known))
            next = next with { Known = next.Known.SetItem(peer, AfterFailure(next, known, reason, rules, now)) };

        // In a full network every peer refuses, so pause between offers.
        if (reason == LinkReasons.MaxPeersReached && LinkSeeking.HasEnough(next, rules))
        {
            TimeSpan pause = Backoff(rules.SparePause, 2 * (next.SpareFailures + 1 - PromptSpareOffers), IdleRetryCap);
            next = next with { NextSpareOffer = now + pause, SpareFailures = next.SpareFailures + 1 };
        }

        if (wasMerge && reason == LinkReasons.SameComponent)
            next = next with { Component = next.Component with { Misses = next.Component.Misses + 1 } };
        foreach (PeerId other in tryInstead)
        {
            if (!next.Links.ContainsKey(other) && !next.Attempts.ContainsKey(other))
                next = KnownPeers.Discovered(next, other, PeerTraits.Ours, rules, now, isIntroduced: false);
        }

        return next;
    }

    /// <summary>Shortens the long pauses between offers, because a link was lost.</summary>
    public static TopologyState ResetBackoff(TopologyState state, TopologyRules rules, MonotonicTime now) => state with
    {
        SpareFailures = 0,
        NextSpareOffer = state.NextSpareOffer > now + rules.SparePause ? null : state.NextSpareOffer,
        Known = state.Known.SetItems(state.Known
            .Where(known => known.Value.RetryAt > now + rules.RetryCap)
            .Select(known => KeyValuePair.Create(known.Key, known.Value with { RetryAt = now, Failures = 1 }))),
    };

    /// <summary>Doubles a pause the given number of times, up to a cap.</summary>
    public static TimeSpan Backoff(TimeSpan first, int doublings, TimeSpan cap) =>
        TimeSpan.FromTicks((long)Math.Min(first.Ticks * Math.Pow(2, Math.Clamp(doublings, 0, 62)), Math.Max(cap.Ticks, first.Ticks)));

    private static KnownPeer AfterFailure(TopologyState state, KnownPeer known, string reason, TopologyRules rules, MonotonicTime now)
    {
        int failures = known.Failures + 1;
        TimeSpan idleCap = IdleRetryCap > rules.RetryCap ? IdleRetryCap : rules.RetryCap;
        TimeSpan cap = LinkSeeking.HasEnough(state, rules) || reason == LinkReasons.Removed ? idleCap
            : state.Links.IsEmpty ? rules.RetryCap
            : Backoff(rules.RetryCap, failures - PromptRetries, idleCap);
        return known with
        {
            Failures = failures,
            RetryAt = now + Backoff(rules.RetryBase, failures - 1, cap),
            IsInComponent = known.IsInComponent || reason == LinkReasons.SameComponent,
        };
    }

    // The greater id offers. A native peer with the smaller one does so too when it has waited long enough.
    private static bool IsOurTurn(TopologyState state, PeerId peer, KnownPeer known, TopologyRules rules, MonotonicTime now)
    {
        bool isGreater = state.Self > peer;
        TimeSpan knownFor = now - known.FirstHeard;
        return known.Traits.IsOurs
            ? isGreater || knownFor >= rules.OfferDelay
            : isGreater && knownFor >= rules.JavaScriptOfferDelay;
    }

    // A peer that closed its link on purpose gets no offer for a while, unless we have no link at all.
    private static bool IsLastResort(TopologyState state, KnownPeer known, TopologyRules rules, MonotonicTime now) =>
        state.Links.IsEmpty && known.Failures == 0 && now - known.LastHeard >= rules.RetryBase;
}
