namespace PeerPigeon.Actors;

/// <summary>The reason why an incoming or outgoing frame, signal or event was dropped.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum DropReason
{
    /// <summary>The frame names another network than its link.</summary>
    WrongNetwork,

    /// <summary>The frame was already received.</summary>
    Duplicate,

    /// <summary>The frame has no hop left.</summary>
    TtlSpent,

    /// <summary>The frame's path already contains this peer.</summary>
    PathLoop,

    /// <summary>The frame is not JSON of the form that it claims.</summary>
    Malformed,

    /// <summary>The frame's content is not what its subtype carries.</summary>
    InvalidContent,

    /// <summary>Nothing here acts on frames of this type.</summary>
    UnknownType,

    /// <summary>A binary frame came without a header.</summary>
    BinaryWithoutHeader,

    /// <summary>The link's send queue was full.</summary>
    LinkFull,

    /// <summary>There is no next hop.</summary>
    NoRoute,

    /// <summary>A signalling message is malformed.</summary>
    MalformedSignal,

    /// <summary>A signalling message is for a network that this mesh is not in.</summary>
    SignalOfOtherNetwork,

    /// <summary>A signalling message has no sender, or one that may not send it.</summary>
    SignalWithoutSender,

    /// <summary>An offer is of a kind of link that this mesh does not have.</summary>
    UnknownLinkKind,

    /// <summary>An answer or a candidate belongs to no handshake.</summary>
    StaleSignal,

    /// <summary>The hub connection's send queue was full, or there was none.</summary>
    SignalingUnavailable,

    /// <summary>The beacon is from a peer that is not the leader, because a peer with a smaller id is.</summary>
    Outranked,

    /// <summary>A repeated direct message that was delivered already.</summary>
    DuplicateDirect,

    /// <summary>A bridge brought it, and this mesh takes nothing from bridges (<c>bridge.accept = off</c>).</summary>
    BridgedOff,

    /// <summary>A bridge brought it without a grant of this network that can be checked here.</summary>
    BridgedNotGranted,

    /// <summary>The message's bridge trail is invalid.</summary>
    BridgedMalformed,

    /// <summary>Another bridge already delivered the message.</summary>
    BridgedRepeated,

    /// <summary>The frame is larger than the remote takes.</summary>
    FrameTooLarge,

    /// <summary>A stream exceeded a bound, or was not read.</summary>
    StreamRefused,

    /// <summary>A frame of a stream that is not under way.</summary>
    UnknownStream,

    /// <summary>An unsigned frame from a peer that is known to have a key: it was forged, or its signature was stripped.</summary>
    SignatureMissing,

    /// <summary>An acknowledgement of a direct message that lacks the addressee's signature, although the addressee can sign.</summary>
    ForgedAcknowledgement,

    /// <summary>
    /// More requests about records than are taken at once (<c>dht.requests</c>, <c>dht.neighbour-queries</c>, <c>dht.lookup.at-once</c>,
    /// <c>dht.watches</c>, <c>dht.watchers</c>).
    /// </summary>
    DhtBusy,

    /// <summary>A DHT response that matches no pending request, or comes from another peer than the one queried.</summary>
    DhtUnasked,

    /// <summary>A DHT request or response whose signature is invalid, or missing although its sender advertises signatures.</summary>
    DhtForged,

    /// <summary>A request, an answer or a record that is not of the form that it claims.</summary>
    DhtMalformed,

    /// <summary>A notice about a member with a signature that is not its origin's.</summary>
    MemberForged,

    /// <summary>One neighbour brought more notices about members than may be checked (<c>members.verifications-per-second</c>).</summary>
    MemberOverBudget,

    /// <summary>A notice about a member that is older than its lease allows, by its own clock.</summary>
    MemberStale,

    /// <summary>A notice that needs a proof and has none.</summary>
    MemberUnproven,

    /// <summary>One member suspected more others than is heeded (<c>members.suspicions-per-minute</c>).</summary>
    SuspicionOverBudget,

    /// <summary>The frame carries a signature that fails.</summary>
    ForgedSignature,

    /// <summary>A replay: a signed frame that is older than its origin's frames whose ids have left the duplicate cache.</summary>
    Replayed,

    /// <summary>The neighbour exceeded the rate limit for requesting missed frames.</summary>
    Flood,

    /// <summary>The neighbour that delivered the frame is graylisted for misbehaviour (<c>scoring.no-gossip</c>).</summary>
    Silenced,

    /// <summary>The offer is from a peer that is temporarily banned, because it misbehaved or its link stayed idle.</summary>
    OfferOfShunned,

    /// <summary>An event was not raised because the application's handler queue is full (<c>events.waiting</c>).</summary>
    EventLeftOut,

    /// <summary>A direct message was encrypted for a key that this peer does not have, or changed on the way.</summary>
    NotOpened,
}
