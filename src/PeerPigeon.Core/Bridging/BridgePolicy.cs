using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A message that a bridge received at one of its ends.</summary>
/// <param name="Network">The network in which it was received.</param>
/// <param name="Id">The frame's id.</param>
/// <param name="Subtype">The gossip subtype.</param>
/// <param name="From">The frame's origin.</param>
/// <param name="IsAddressed">Whether it is addressed to a single peer.</param>
/// <param name="IsVerified">Whether its signature is valid.</param>
/// <param name="Trail">The trail added by earlier bridges; null if it has passed none.</param>
internal sealed record BridgeHeard(
    NetworkName Network, FrameId Id, string Subtype, PeerId From, bool IsAddressed, bool IsVerified, BridgeTrail? Trail);

/// <summary>A bridge's decision about a message: relay it, or the reason for dropping it.</summary>
internal enum BridgeVerdict
{
    /// <summary>The message is relayed to the other network.</summary>
    Relay,

    /// <summary>The message was received in a network that the bridge does not connect.</summary>
    OtherNetwork,

    /// <summary>This direction of the bridge is disabled.</summary>
    DirectionOff,

    /// <summary>The bridge is not configured to relay the message's subtype.</summary>
    SubtypeNotCarried,

    /// <summary>The message is addressed to a single peer, so it stays in that peer's network.</summary>
    Addressed,

    /// <summary>The message has already passed through this bridge.</summary>
    PassedHere,

    /// <summary>The message originated in the destination network.</summary>
    BackToOrigin,

    /// <summary>The message has already passed the maximum number of bridges.</summary>
    TooFar,

    /// <summary>Another copy of the message was already relayed.</summary>
    Repeated,

    /// <summary>The grant of one of the two networks is missing or has expired.</summary>
    NotGranted,

    /// <summary>The rate limit is exceeded.</summary>
    TooFast,

    /// <summary>Too many messages are waiting to be relayed or answered.</summary>
    Busy,
}

/// <summary>
/// Decides which messages a bridge relays. To prevent loops it drops duplicates, messages that originated in the destination network, messages that
/// already passed this bridge, and messages at the hop limit.
/// </summary>
internal sealed class BridgePolicy
{
    private readonly BridgeRules _rules;
    private readonly BridgeGrants _grants;
    private readonly SeenFrames _relayed;
    private readonly RateLimit _toA, _toB;

    /// <summary>Creates a policy with an empty duplicate cache.</summary>
    public BridgePolicy(BridgeRules rules, BridgeGrants grants, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(rules);
        _rules = rules;
        _grants = grants;
        _relayed = new(rules.Remembered, rules.RememberedFor, now);
        _toA = new(rules.MessagesPerSecond, rules.Burst);
        _toB = new(rules.MessagesPerSecond, rules.Burst);
    }

    /// <summary>Decides whether a message is relayed.</summary>
    /// <param name="heard">The message.</param>
    /// <param name="utcNow">Only for the expiry of grants.</param>
    /// <param name="relay">The destination end and the extended trail, if the message is relayed.</param>
    public BridgeVerdict Decide(BridgeHeard heard, MonotonicTime now, DateTimeOffset utcNow, out (BridgeEnd To, BridgeTrail Trail) relay)
    {
        ArgumentNullException.ThrowIfNull(heard);
        relay = default;
        if (heard.Network != _rules.A.Network && heard.Network != _rules.B.Network)
            return BridgeVerdict.OtherNetwork;
        bool toB = heard.Network == _rules.A.Network;
        BridgeRoute route = toB ? new(_rules.A, _rules.B) : new(_rules.B, _rules.A);
        if (Refuse(heard, route, isOn: toB ? _rules.AToB : _rules.BToA) is { } verdict)
            return verdict;

        FrameId message = heard.Trail?.Message ?? heard.Id;
        if (_relayed.Contains(message))
            return BridgeVerdict.Repeated;
        if (_grants.Find(route, utcNow) is not { } grant)
            return BridgeVerdict.NotGranted;
        if (!(toB ? _toB : _toA).TryTake(now))
            return BridgeVerdict.TooFast;

        _relayed.Add(message, now);
        relay = (route.To, Extend(heard, message, route.To.Self, grant));
        return BridgeVerdict.Relay;
    }

    private BridgeVerdict? Refuse(BridgeHeard heard, BridgeRoute route, bool isOn)
    {
        if (!isOn)
            return BridgeVerdict.DirectionOff;
        if (heard.IsAddressed)
            return BridgeVerdict.Addressed;
        if (!_rules.Subtypes.Contains(heard.Subtype))
            return BridgeVerdict.SubtypeNotCarried;
        if (heard.Trail is not { } trail)
            return null;
        if (trail.Bridges.Any(bridge => bridge.SameBytes(_rules.A.Self) || bridge.SameBytes(_rules.B.Self)))
            return BridgeVerdict.PassedHere;
        if (trail.Network == route.To.Network)
            return BridgeVerdict.BackToOrigin;
        return trail.Bridges.Length >= _rules.Hops ? BridgeVerdict.TooFar : null;
    }

    private static BridgeTrail Extend(BridgeHeard heard, FrameId message, PeerId writer, BridgeGrant grant) => heard.Trail is { } trail
        ? trail with { Bridges = trail.Bridges.Add(writer), Grant = grant.ToString() }
        : new(message, heard.From, heard.Network, heard.IsVerified, [writer], grant.ToString());
}
