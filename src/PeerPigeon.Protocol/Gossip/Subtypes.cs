namespace PeerPigeon.Protocol;

/// <summary>
/// The gossip subtypes: those of 1.1.3 (docs/internals/wire-protocol.md, "Gossip"), and native ones, which are sent only to peers that declare
/// support.
/// </summary>
internal static class Subtypes
{
    /// <summary>A broadcast: a non-blank text.</summary>
    public const string Chat = "chat";

    /// <summary>An encrypted broadcast.</summary>
    public const string Encrypted = "encrypted";

    /// <summary>A direct message: any value, routed to <c>to</c>.</summary>
    public const string DirectMessage = "dm";

    /// <summary>Public keys for a neighbour.</summary>
    public const string KeyExchange = "key_exchange";

    /// <summary>The reply to a key exchange.</summary>
    public const string KeyExchangeResponse = "key_exchange_response";

    /// <summary>A peer announces itself.</summary>
    public const string PeerAnnouncement = "peer-announcement";

    /// <summary>A media stream started or stopped.</summary>
    public const string MediaEvent = "mediaEvent";

    /// <summary>A part of a broadcast stream.</summary>
    public const string StreamChunk = "stream-chunk";

    /// <summary>The end of a broadcast stream.</summary>
    public const string StreamControl = "stream-control";

    /// <summary>A DHT message, routed to <c>to</c>.</summary>
    public const string DhtRouting = "dht-routing";

    /// <summary>Native: a leader beacon, from which peers also learn a route back to its origin.</summary>
    public const string Beacon = "pigeon-beacon";

    /// <summary>Native: the outcome of a direct message or route search, a <see cref="RouteNotice"/> routed to <c>to</c>.</summary>
    public const string Ack = "pigeon-ack";

    /// <summary>Native: a member announces itself, leaves, or suspects another member.</summary>
    public const string Member = "pigeon-member";

    /// <summary>Native: a DHT request or response, routed to <c>to</c>.</summary>
    public const string Dht = "pigeon-dht";

    /// <summary>
    /// Native: a requested confirmation of a broadcast, routed to its origin; <see cref="GossipFrame.Message"/> identifies the broadcast.
    /// </summary>
    public const string Confirm = "pigeon-confirm";

    /// <summary>
    /// Native: a route search, <c>{"peer":…}</c>. The peer, or a neighbour on its behalf, replies with a <see cref="RouteNotice.Found"/>.
    /// </summary>
    public const string Search = "pigeon-search";

    /// <summary>Native: changed documents, broadcast by their writer: <c>{"entries":[…]}</c> of <see cref="DocumentEntry"/>.</summary>
    public const string Document = "pigeon-document";

    internal static readonly JsonFieldNames Known = new(
        Chat, DirectMessage, Beacon, Ack, Encrypted, KeyExchange, KeyExchangeResponse, PeerAnnouncement, MediaEvent, StreamChunk, StreamControl,
        DhtRouting, Member, Dht, Search, Confirm, Document);

    /// <summary>The capability that a neighbour must declare to receive this subtype; null for subtypes that 1.1.3 knows.</summary>
    public static string? CapabilityFor(string subtype) => subtype switch
    {
        Beacon or Ack => Capabilities.Topology,
        Member => Capabilities.Members,
        Dht => Capabilities.Dht,
        Confirm => Capabilities.LazyGossip,
        Search => Capabilities.Routing,
        Document => Capabilities.Documents,
        _ => null,
    };

    /// <summary>Whether frames of this subtype are routed along one path to the peer named in <c>to</c>.</summary>
    public static bool IsRouted(string subtype) => subtype is DirectMessage or DhtRouting or Ack or Dht or Confirm;
}
