using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The error codes of a mesh. Exceptions, JSON lines and the HTTP API all use this fixed list.</summary>
public static class MeshErrors
{
    /// <summary>The target did not acknowledge in time.</summary>
    public const string NotAcknowledged = "not_acknowledged";

    /// <summary>Encryption was required, but the target has no key or its key has not arrived.</summary>
    public const string NotEncrypted = "not_encrypted";

    /// <summary>A record is encrypted for other peers, or with a key that this peer does not have.</summary>
    public const string NotReadable = "not_readable";

    /// <summary>No peer with that id is known, or the operation needs a link to the peer and there is none.</summary>
    public const string UnknownPeer = "unknown_peer";

    /// <summary>The operation requires a disconnected mesh.</summary>
    public const string ConnectedAlready = "connected_already";

    /// <summary>The operation requires a mesh that has been asked to connect.</summary>
    public const string NotConnected = "not_connected";

    /// <summary>No hub URL is configured or given.</summary>
    public const string NoSignalingUrl = "no_signaling_url";

    /// <summary>The network name is invalid.</summary>
    public const string BadNetworkName = "bad_network_name";

    /// <summary>The peer id is invalid.</summary>
    public const string BadPeerId = "bad_peer_id";

    /// <summary>The content cannot be sent because it is blank or not valid JSON.</summary>
    public const string BadContent = "bad_content";

    /// <summary>The message or value exceeds its size limit.</summary>
    public const string TooLarge = "too_large";

    /// <summary>The outbox is full: too many messages are waiting for a link.</summary>
    public const string OutboxFull = "outbox_full";

    /// <summary>The message expired in the outbox before a link opened.</summary>
    public const string OutboxExpired = "outbox_expired";

    /// <summary>The call or its message belongs to a network that the mesh has left.</summary>
    public const string NetworkChanged = "network_changed";

    /// <summary>The link's send queue is full.</summary>
    public const string LinkFull = "link_full";

    /// <summary>A stream was aborted before it completed.</summary>
    public const string StreamAborted = "stream_aborted";

    /// <summary>Too many operations are in progress, on this peer or on the members that it queried.</summary>
    public const string Busy = "busy";

    /// <summary>The hub did not respond, or its response was invalid.</summary>
    public const string HubUnreachable = "hub_unreachable";

    /// <summary>The operation is restricted to the home network, but the peer has fallen back to the global network.</summary>
    public const string HomeAway = "home_away";

    /// <summary>The DHT key or document name is invalid.</summary>
    public const string BadKey = "bad_key";

    /// <summary>The key belongs to another peer.</summary>
    public const string NotOwner = "not_owner";

    /// <summary>The key is frozen (write-once) and already has a different value.</summary>
    public const string Frozen = "frozen";

    /// <summary>The store is full, or cannot be written to disk.</summary>
    public const string StoreFull = "store_full";

    /// <summary>The write conflicts with another write to the same key.</summary>
    public const string Conflict = "conflict";

    /// <summary>The input line or request body is not a valid command.</summary>
    public const string BadCommand = "bad_command";

    /// <summary>The command name is unknown.</summary>
    public const string UnknownCommand = "unknown_command";

    /// <summary>An HTTP request is cross-origin, or its Host header names another host.</summary>
    public const string ForeignOrigin = "foreign_origin";

    /// <summary>An HTTP request from another machine has no valid token.</summary>
    public const string Unauthorized = "unauthorized";

    /// <summary>The requested resource does not exist.</summary>
    public const string NotFound = "not_found";

    /// <summary>Another process uses this peer's id.</summary>
    public const string IdInUse = "id_in_use";

    /// <summary>Other members associate this peer's id with a key that this peer does not have.</summary>
    public const string KeyMissing = "key_missing";

    /// <summary>A peer is known, but no link to it could be opened.</summary>
    public const string PeerUnreachable = "peer_unreachable";

    /// <summary>
    /// The topic is invalid. A topic has up to 256 bytes of tokens separated by dots, with wildcards only in subscriptions and handlers.
    /// </summary>
    public const string BadTopic = "bad_topic";

    /// <summary>The member name or tag is invalid. A name has 1 to 64 characters without white space.</summary>
    public const string BadName = "bad_name";

    /// <summary>Several members match where one is needed; the message lists their ids.</summary>
    public const string AmbiguousName = "ambiguous_name";

    /// <summary>No matching member handles the topic; the request did not run.</summary>
    public const string NoHandler = "no_handler";

    /// <summary>The handler of the request threw an exception.</summary>
    public const string HandlerFailed = "handler_failed";

    /// <summary>The request was sent but no reply arrived, so it may or may not have run.</summary>
    public const string OutcomeUnknown = "outcome_unknown";

    /// <summary>The owner of a document, or the sender or the addressee of a durable message, has no state directory.</summary>
    public const string NoState = "no_state";

    /// <summary>The name now belongs to a different id from the one that this peer remembers.</summary>
    public const string NameChanged = "name_changed";

    /// <summary>The durable message expired before its receipt arrived.</summary>
    public const string Expired = "expired";

    /// <summary>The receiver of the durable message rejected it.</summary>
    public const string Rejected = "rejected";

    /// <summary>The durable message was cancelled by its sender.</summary>
    public const string Cancelled = "cancelled";

    /// <summary>The durable message became a dead letter, usually at its attempt limit.</summary>
    public const string Dead = "dead";

    /// <summary>This peer does not keep the bucket. Add it to <see cref="MeshOptions.Buckets"/>.</summary>
    public const string BucketNotKept = "bucket_not_kept";

    /// <summary>The roster or the policy of a managed network does not allow it.</summary>
    public const string Forbidden = "forbidden";

    /// <summary>The operation needs a managed network.</summary>
    public const string NotManaged = "not_managed";

    /// <summary>An unexpected internal error occurred.</summary>
    public const string Internal = "internal";

    /// <summary>Every code with its meaning, in the order in which help lists them.</summary>
    public static ImmutableArray<(string Code, string Meaning)> All { get; } =
    [
        (NotAcknowledged, "the peer did not acknowledge the direct message in time"),
        (NotEncrypted, "encryption was required, but the target has no key or its key has not arrived"),
        (NotReadable, "the record is encrypted for others, or with a key that this peer does not have"),
        (UnknownPeer, "the peer is unknown, or the operation needs a link to it and there is none"),
        (ConnectedAlready, "the peer must be disconnected first"),
        (NotConnected, "the peer must be connected first"),
        (NoSignalingUrl, "no hub URL is configured or given"),
        (BadNetworkName, "not a network name: 1 to 64 characters, no ':' and no control characters"),
        (BadPeerId, "not a peer id: 40 hexadecimal characters"),
        (BadContent, "the content is blank or is not a value that can be sent"),
        (TooLarge, "the message or value exceeds its size limit"),
        (OutboxFull, "too many messages are waiting for a link"),
        (OutboxExpired, "no link opened while the message waited"),
        (NetworkChanged, "the peer has left the network of the call; a durable message still waits there, and other calls can be repeated"),
        (LinkFull, "the link's send queue is full; send slower"),
        (StreamAborted, "one side aborted the stream, or its link closed; data in flight is lost"),
        (Busy, "too many operations are in progress on this peer or the members that it queried; try again later"),
        (HubUnreachable, "the hub did not respond, or its response was invalid"),
        (HomeAway, "the operation is restricted to the home network, but the peer has fallen back to the global network"),
        (BadKey, "not a key: 1 to 512 characters, no control characters"),
        (NotOwner, "the key belongs to another peer, or this peer has no identity key and cannot own it"),
        (Frozen, "the key is frozen (write-once) and already has a different value"),
        (StoreFull, "the store is full or cannot be written to disk"),
        (Conflict, "the write conflicts with another write; read the value and try again"),
        (BadCommand, "not a command: it must be one JSON object with the fields that the command needs"),
        (UnknownCommand, "no command by that name"),
        (ForeignOrigin, "HTTP: the request is cross-site, or its Host header names another host"),
        (Unauthorized, "HTTP: the request has no valid token"),
        (NotFound, "the resource does not exist, or does not support this HTTP method (405)"),
        (IdInUse, "another process uses this peer's id (reported as an event); give each its own state directory or id"),
        (KeyMissing, "members know this peer's id by a key that it lacks, and ignore it; start it with that key or another id"),
        (PeerUnreachable, "a peer is known, but cannot be reached; the message names the likely cause and the remedy"),
        (BadTopic, "not a topic: up to 256 bytes of tokens separated by dots, with wildcards only in subscriptions and handlers"),
        (BadName, "not a member name (1 to 64 characters without white space) or not a tag"),
        (AmbiguousName, "several members match where one is needed; the message lists their ids"),
        (NoHandler, "no matching member handles the topic; the request did not run"),
        (HandlerFailed, "the handler of the request threw an exception"),
        (OutcomeUnknown, "the request was sent but no reply arrived, so it may or may not have run"),
        (NoState, "the owner of a document, or the sender or the addressee of a durable message, has no state directory"),
        (NameChanged, "the name now belongs to a different id from the one that this peer remembers"),
        (Expired, "the durable message expired before its receipt arrived"),
        (Rejected, "the receiver of the durable message rejected it"),
        (Cancelled, "the durable message was cancelled by its sender"),
        (Dead, "the durable message became a dead letter, usually at its attempt limit"),
        (BucketNotKept, "this peer does not keep the bucket; add it to the peer's buckets"),
        (Forbidden, "the roster or the policy of the managed network does not allow it; the message names the missing rule"),
        (NotManaged, "the operation needs a managed network; create one with `pigeon init`"),
        (Internal, "an internal error occurred; please report it"),
    ];
}

/// <summary>The exception thrown when a mesh operation fails. <see cref="Code"/> identifies the cause.</summary>
public sealed class MeshException : Exception
{
    /// <summary>Creates an exception with an error code and a message.</summary>
    /// <param name="code">One of the codes in <see cref="MeshErrors"/>.</param>
    /// <param name="message">Describes what failed, the offending value, the limit and how to fix it.</param>
    public MeshException(string code, string message) : base(message) => Code = code;

    internal MeshException(string code, Diagnosis diagnosis) : this(code, diagnosis.ToString()) => Diagnosis = diagnosis;

    internal MeshException(string code, string detail, string remedy) : this(code, new Diagnosis(detail, remedy))
    {
    }

    internal MeshException(string code, IOException cause) : base(cause.Message, cause) => Code = code;

    private MeshException(Exception cause, string message) : base(message, cause) => Code = MeshErrors.BadContent;

    private MeshException(string message, MeshException cause) : base(message, cause) => Code = cause.Code;

    /// <summary>The error code: one of the constants in <see cref="MeshErrors"/>.</summary>
    public string Code { get; }

    /// <summary>
    /// For <see cref="MeshErrors.HandlerFailed"/>, the full name of the exception type that the handler threw, if its mesh has
    /// <see cref="MeshOptions.EnableDetailedErrors"/>; otherwise null.
    /// </summary>
    public string? RemoteType { get; init; }

    /// <summary>
    /// For <see cref="MeshErrors.HandlerFailed"/>, the handler's reason for a rejection, the message of that exception, or a sentence with its id in
    /// the handler's log; otherwise null.
    /// </summary>
    public string? RemoteMessage { get; init; }

    /// <summary>
    /// The index of the message for which <see cref="IPeerPigeonMesh.EnqueueBatchAsync"/> was refused; null if no one message is the cause.
    /// </summary>
    public int? BatchIndex { get; init; }

    /// <summary>The message, with its remedy apart if that is known.</summary>
    internal Diagnosis Diagnosis { get => field ?? new(Message); private init; }

    /// <summary>Whether a read has found nothing, and has given up waiting for the peer to catch up.</summary>
    internal bool IsCatchingUp { get; init; }

    /// <summary>The same error, caused by one message of a batch.</summary>
    internal MeshException At(int index) => new(Code, Message) { BatchIndex = index };

    /// <summary>The same error, with a text that names that message.</summary>
    internal MeshException ForBatch() => new($"nothing was enqueued, because of messages[{BatchIndex}]: {Message}", this) { BatchIndex = BatchIndex };

    internal static MeshException BadContent(string message, Exception cause) => new(cause, message);
}
