using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Tracks a network's link handshakes: when an offer is allowed, timeouts, and the backoff after failures.</summary>
internal static class Handshakes
{
    /// <summary>Whether an offer to this peer has a chance now, and it is our turn to make it.</summary>
    public static bool MayOffer(TopologyState state, PeerId peer, KnownPeer known, TopologyRules rules, DateTimeOffset now) =>
        known.Traits.CanLink
        && (known.RetryAt <= now || IsLastResort(state, known, rules, now))
        && !state.Links.ContainsKey(peer)
        && !state.Attempts.ContainsKey(peer)
        && !KnownPeers.IsBanned(state, peer, now)
        && IsOurTurn(state, peer, known, rules, now);

    public static TopologyState Offer(
        TopologyState state, PeerId peer, LinkNeed need, bool isRandom, DateTimeOffset now, ImmutableArray<TopologyEffect>.Builder effects)
    {
        effects.Add(new TopologyEffect.Offer(peer, need));
        return state with
        {
            Attempts = state.Attempts.SetItem(peer, new(now, IsOffer: true, isRandom, IsMerge: need == LinkNeed.Merge)),
            Handovers = state.Handovers.Remove(peer),
        };
    }

    public static TopologyState Accept(TopologyState state, PeerId peer, bool isMerge, bool isUnsolicited, DateTimeOffset now) =>
        state with { Attempts = state.Attempts.SetItem(peer, new(now, IsOffer: false, IsRandom: false, isMerge) { IsStranger = isUnsolicited }) };

    public static bool IsOfferUndeliverable(TopologyState state, PeerId peer) =>
        state.Attempts.GetValueOrDefault(peer) is { IsOffer: true } && state.Known.GetValueOrDefault(peer) is null or { IsAbsent: true };

    public static TopologyState GiveUpStale(
        TopologyState state, TopologyRules rules, DateTimeOffset now, ImmutableArray<TopologyEffect>.Builder effects)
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
        TopologyState state, PeerId peer, string reason, ImmutableArray<PeerId> tryInstead, TopologyRules rules, DateTimeOffset now)
    {
        bool wasMerge = state.Attempts.GetValueOrDefault(peer) is { IsMerge: true };
        TopologyState next = state with { Attempts = state.Attempts.Remove(peer), Handovers = state.Handovers.Remove(peer) };
        if (next.Known.TryGetValue(peer, out KnownPeer? known))
            next = next with { Known = next.Known.SetItem(peer, AfterFailure(known, rules, now)) };

        // In a full network every peer refuses, so pause between offers.
        if (reason == LinkReasons.MaxPeersReached && LinkSeeking.HasEnough(next, rules))
            next = next with { NextSpareOffer = now + rules.SparePause };
        if (wasMerge && reason == LinkReasons.SameComponent)
            next = next with { Component = next.Component with { Misses = next.Component.Misses + 1 } };
        foreach (PeerId other in tryInstead)
        {
            if (!next.Links.ContainsKey(other) && !next.Attempts.ContainsKey(other))
                next = KnownPeers.Discovered(next, other, PeerTraits.Ours, rules, now, isIntroduced: false);
        }

        return next;
    }

    private static KnownPeer AfterFailure(KnownPeer known, TopologyRules rules, DateTimeOffset now)
    {
        int failures = known.Failures + 1;
        TimeSpan pause = TimeSpan.FromTicks(Math.Min(rules.RetryBase.Ticks << Math.Min(failures - 1, 10), rules.RetryCap.Ticks));
        return known with { Failures = failures, RetryAt = now + pause };
    }

    // The greater id offers. A native peer with the smaller one does so too when it has waited long enough.
    private static bool IsOurTurn(TopologyState state, PeerId peer, KnownPeer known, TopologyRules rules, DateTimeOffset now)
    {
        bool isGreater = state.Self > peer;
        TimeSpan knownFor = now - known.FirstHeard;
        return known.Traits.IsOurs
            ? isGreater || knownFor >= rules.OfferPatience
            : isGreater && knownFor >= rules.JavaScriptPatience;
    }

    // A peer that closed its link on purpose gets no offer for a while, unless we have no link at all.
    private static bool IsLastResort(TopologyState state, KnownPeer known, TopologyRules rules, DateTimeOffset now) =>
        state.Links.IsEmpty && known.Failures == 0 && now - known.LastHeard >= rules.RetryBase;
}
