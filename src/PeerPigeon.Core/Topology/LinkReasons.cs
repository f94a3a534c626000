namespace PeerPigeon.Core;

/// <summary>The reasons for refusing or closing a link, as they appear on the wire and in events.</summary>
internal static class LinkReasons
{
    /// <summary>An actor failed and is restarted.</summary>
    public const string InternalFault = "internal fault";

    /// <summary>All links are taken.</summary>
    public const string MaxPeersReached = "max_peers_reached";

    /// <summary>The offer was a probe for another component, but reached the peer's own component.</summary>
    public const string SameComponent = "same_component";

    /// <summary>Both peers made an offer, and the offer of the greater id wins.</summary>
    public const string Glare = "glare";

    /// <summary>A legacy peer offered to a greater id, which is to offer itself.</summary>
    public const string OffersItself = "the greater id offers";

    /// <summary>The peer connected after the offer was sent, so it never received it.</summary>
    public const string OfferedTooEarly = "the peer came after the offer";

    /// <summary>The handshake took too long.</summary>
    public const string Timeout = "handshake timed out";

    /// <summary>The peer opened a new link in place of this one.</summary>
    public const string Replaced = "replaced by a newer link";

    /// <summary>The link was given to another peer that needs it more.</summary>
    public const string HandedOver = "handed over";

    /// <summary>A nearer peer took the link.</summary>
    public const string Evicted = "incoming closer peer";

    /// <summary>The link was idle: it forwarded none of the gossip that arrived on other links.</summary>
    public const string Barren = "brings nothing";

    /// <summary>The peer misbehaved too often.</summary>
    public const string Misbehaved = "misbehaved";

    /// <summary>The peer is temporarily banned.</summary>
    public const string Shunned = "refused for a while";

    /// <summary>The remote peer said goodbye.</summary>
    public const string LeftNetwork = "left network";

    /// <summary>The peer is a leaf that links only to the members that serve it.</summary>
    internal const string Leaf = "leaf";

    /// <summary>An admin has removed the offering peer from the managed network. Only the recovery key can undo that.</summary>
    internal const string Removed = "removed from the network";
}
