using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Which bridged messages a mesh delivers: <c>peerpigeon.bridge.accept</c>.</summary>
internal enum BridgeAccept
{
    /// <summary>None.</summary>
    Off,

    /// <summary>
    /// Messages with a valid grant of this network, from a bridge with a verified id. None if the network's bridge secret is unknown.
    /// </summary>
    Granted,

    /// <summary>Every message that claims to have come through a bridge.</summary>
    Any,
}

/// <summary>The result of the admission check for a bridged message.</summary>
internal enum BridgeAdmittance
{
    /// <summary>The message is delivered.</summary>
    Admitted,

    /// <summary>This mesh accepts no bridged messages.</summary>
    Off,

    /// <summary>The message has no valid grant, or the grant cannot be verified here.</summary>
    NotGranted,

    /// <summary>The bridge trail is unreadable or inconsistent.</summary>
    Malformed,

    /// <summary>The message already arrived through another bridge, or originated at this peer.</summary>
    Repeated,
}

/// <summary>Decides which bridged messages one mesh delivers, and filters out duplicates.</summary>
/// <param name="accept">The acceptance mode.</param>
/// <param name="secrets">Bridge secrets by network.</param>
/// <param name="self">The mesh's own id.</param>
/// <param name="delivered">The ids of the original messages that were already delivered.</param>
internal sealed class BridgeAdmission(
    BridgeAccept accept, ImmutableSortedDictionary<NetworkName, string> secrets, PeerId self, SeenFrames delivered)
{
    /// <summary>Checks a frame that has a <c>bridge</c> field, and records it if it is admitted.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="isVerified">Whether its signature is valid and by the key behind its origin.</param>
    /// <param name="utcNow">Only for the expiry of grants.</param>
    /// <param name="trail">The frame's bridge trail; null if it cannot be read.</param>
    public BridgeAdmittance Judge(GossipFrame frame, bool isVerified, MonotonicTime now, DateTimeOffset utcNow, out BridgeTrail? trail)
    {
        ArgumentNullException.ThrowIfNull(frame);
        if (!BridgeTrail.TryRead(frame.Bridge, out trail, out _)
            || !trail.Bridges[^1].SameBytes(frame.From) || trail.Network == frame.Network || frame.To is not null)
            return BridgeAdmittance.Malformed;
        if (accept == BridgeAccept.Off)
            return BridgeAdmittance.Off;
        if (accept == BridgeAccept.Granted && !(isVerified && IsGranted(frame, trail, utcNow)))
            return BridgeAdmittance.NotGranted;
        return trail.Origin.SameBytes(self) || !delivered.Add(trail.Message, now) ? BridgeAdmittance.Repeated : BridgeAdmittance.Admitted;
    }

    private bool IsGranted(GossipFrame frame, BridgeTrail trail, DateTimeOffset now) =>
        secrets.TryGetValue(frame.Network, out string? secret)
        && BridgeGrant.TryParse(trail.Grant, out BridgeGrant? grant)
        && grant.By == frame.Network && grant.To == frame.Network
        && (trail.Bridges.Length > 1 || grant.From == trail.Network)
        && grant.Writer.SameBytes(frame.From)
        && now < grant.Expires
        && grant.IsSignedWith(secret);
}
