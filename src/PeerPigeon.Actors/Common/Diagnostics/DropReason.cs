namespace PeerPigeon.Actors;

/// <summary>The reason why an incoming or outgoing frame, signal or event was dropped.</summary>
internal enum DropReason
{
    /// <summary>The frame names another network than its link.</summary>
    WrongNetwork,

    /// <summary>The frame was already received.</summary>
    Duplicate,

    /// <summary>The frame's TTL has reached zero.</summary>
    TtlSpent,

    /// <summary>The frame's path already contains this peer.</summary>
    PathLoop,

    /// <summary>The frame is not valid JSON, or is invalid for its type.</summary>
    Malformed,

    /// <summary>The frame's content is invalid for its subtype.</summary>
    InvalidContent,

    /// <summary>This peer does not handle frames of this type.</summary>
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

    /// <summary>An offer is for a link type that this mesh does not support.</summary>
    UnknownLinkKind,

    /// <summary>An answer or a candidate belongs to no handshake.</summary>
    StaleSignal,

    /// <summary>The hub connection's send queue was full, or there was none.</summary>
    SignalingUnavailable,

    /// <summary>The beacon is from a peer that is not the leader, because a peer with a smaller id is.</summary>
    Outranked,

    /// <summary>A repeated direct message that was delivered already.</summary>
    DuplicateDirect,

    /// <summary>The message is bridged, and this mesh accepts no bridged messages (<c>bridge.accept = off</c>).</summary>
    BridgedOff,

    /// <summary>The message is bridged without a grant that this peer can verify.</summary>
    BridgedNotGranted,

    /// <summary>The message's bridge trail is invalid.</summary>
    BridgedMalformed,

    /// <summary>Another bridge already delivered the message.</summary>
    BridgedRepeated,

    /// <summary>The frame is larger than the remote peer accepts.</summary>
    FrameTooLarge,

    /// <summary>A stream exceeded a bound, or was not read.</summary>
    StreamRefused,

    /// <summary>A frame of a stream that is not open.</summary>
    UnknownStream,

    /// <summary>An unsigned frame from a peer that is known to have a key: it was forged, or its signature was stripped.</summary>
    SignatureMissing,

    /// <summary>An acknowledgement of a direct message that lacks the addressee's signature, although the addressee can sign.</summary>
    ForgedAcknowledgement,

    /// <summary>
    /// A DHT request exceeded a limit (<c>dht.requests</c>, <c>dht.neighbour-queries</c>, <c>dht.lookup.at-once</c>,
    /// <c>dht.watches</c>, <c>dht.watchers</c>).
    /// </summary>
    DhtBusy,

    /// <summary>A DHT response that matches no pending request, or comes from another peer than the one queried.</summary>
    DhtUnasked,

    /// <summary>A DHT request or response whose signature is invalid, or missing although its sender advertises signatures.</summary>
    DhtForged,

    /// <summary>A malformed DHT request, response or record.</summary>
    DhtMalformed,

    /// <summary>A membership notice with a signature that is not its origin's.</summary>
    MemberForged,

    /// <summary>One neighbour delivered more membership notices than may be checked (<c>members.verifications-per-second</c>).</summary>
    MemberOverBudget,

    /// <summary>A membership notice that is older than its lease allows, by its own clock.</summary>
    MemberStale,

    /// <summary>A membership notice lacks a required signature.</summary>
    MemberUnproven,

    /// <summary>One member exceeded the rate limit for suspicions (<c>members.suspicions-per-minute</c>).</summary>
    SuspicionOverBudget,

    /// <summary>The frame carries an invalid signature.</summary>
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

    /// <summary>A message or signal was encrypted with a key that this peer does not have, or modified in transit.</summary>
    NotOpened,

    /// <summary>The roster or the policy of a managed network has denied a message, a call or a link.</summary>
    Forbidden,
}
