using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Why a link is wanted; tells a full peer whether it should make room.</summary>
internal enum LinkNeed
{
    /// <summary>An optional extra link.</summary>
    None,

    /// <summary>The offering peer has fewer than two links.</summary>
    Links,

    /// <summary>The offering peer leads a component and looks for another.</summary>
    Merge,

    /// <summary>A neighbour of the addressee gave up its link to the offering peer in favour of this one.</summary>
    Handover,

    /// <summary>The offering peer is a leaf, and the addressee is to serve it. The link does not count against the limit of links.</summary>
    Uplink,
}

/// <summary>An action that the link policy asks the network actor to carry out.</summary>
internal abstract record TopologyEffect
{
    private TopologyEffect()
    {
    }

    /// <summary>Begin a handshake.</summary>
    public sealed record Offer(PeerId Peer, LinkNeed Need) : TopologyEffect;

    /// <summary>Answer the incoming offer.</summary>
    public sealed record Accept(PeerId Peer) : TopologyEffect;

    /// <summary>Decline the incoming offer, naming peers that may have room.</summary>
    public sealed record Refuse(PeerId Peer, string Reason, ImmutableArray<PeerId> Try) : TopologyEffect;

    /// <summary>Do not reply to the offer.</summary>
    public sealed record Ignore(PeerId Peer, string Reason) : TopologyEffect;

    /// <summary>Give up a handshake.</summary>
    public sealed record Abandon(PeerId Peer, string Reason) : TopologyEffect;

    /// <summary>Close a link. <paramref name="Notify"/>: with an eviction notice, as 1.1.3 expects.</summary>
    public sealed record Close(PeerId Peer, string Reason, bool Notify) : TopologyEffect;

    /// <summary>Ask a neighbour to link with others in place of us.</summary>
    public sealed record HandOver(PeerId To, ImmutableArray<PeerId> Peers) : TopologyEffect;

    /// <summary>Send a beacon: we lead this component.</summary>
    public sealed record SendBeacon : TopologyEffect;
}
