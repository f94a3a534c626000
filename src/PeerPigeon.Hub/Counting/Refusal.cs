namespace PeerPigeon.Hub;

/// <summary>
/// The reasons for which the hub refuses a connection or a message. Each has a counter, and a snake_case name on the wire and in metrics.
/// </summary>
public enum Refusal
{
    /// <summary>The query has no <c>peerId</c> of 40 hexadecimal characters.</summary>
    InvalidPeerId,

    /// <summary>The id is in use by a session that is still responsive.</summary>
    PeerAlreadyConnected,

    /// <summary>Limit <c>connections</c>.</summary>
    Connections,

    /// <summary>Limits <c>held-connections</c> and <c>held-per-id</c>.</summary>
    HeldConnections,

    /// <summary>The hub is stopping.</summary>
    Stopping,

    /// <summary>An invalid proof of the id's key.</summary>
    BadProof,

    /// <summary>Not UTF-8, not JSON, or not an object.</summary>
    Malformed,

    /// <summary>JSON that exceeds a limit, or has a field of the wrong type.</summary>
    InvalidMessage,

    /// <summary>Limit <c>json-depth</c>.</summary>
    JsonDepth,

    /// <summary>Limit <c>message-bytes</c>.</summary>
    MessageBytes,

    /// <summary>Limits <c>messages-per-second</c> and <c>message-burst</c>; counts pauses in reading.</summary>
    MessagesPerSecond,

    /// <summary>Limits <c>pending-bytes</c> and <c>pending-bytes-total</c>: the client reads too slowly.</summary>
    PendingBytes,

    /// <summary>Limit <c>message-time</c>.</summary>
    MessageTime,

    /// <summary>The client did not respond to <c>keep-alive-misses</c> pings.</summary>
    Unresponsive,

    /// <summary>A <c>fromPeerId</c> that is not the session's own id.</summary>
    ForgedSender,

    /// <summary>An announce or a goodbye for an id other than the session's.</summary>
    ForgedId,

    /// <summary>A message for a network that the session has never announced.</summary>
    ForgedNetwork,

    /// <summary>A claim to be a hub or an announce of the network reserved for hubs, without a valid <see cref="HubProof"/>.</summary>
    UnprovenHub,

    /// <summary>A message for a network that the session has left.</summary>
    LeftNetwork,

    /// <summary>A signal from a session that has not announced.</summary>
    NotAnnounced,

    /// <summary>Limit <c>announce-bytes</c>.</summary>
    AnnounceBytes,

    /// <summary>Limit <c>networks-per-session</c>.</summary>
    NetworksPerSession,

    /// <summary>Limit <c>networks</c>.</summary>
    Networks,

    /// <summary>A signal without a target, or addressed to its sender.</summary>
    NoTarget,

    /// <summary>A signal to an id that is not in the sender's network.</summary>
    UnknownTarget,

    /// <summary>A message type that the hub does not route.</summary>
    Unroutable,

    /// <summary>A <c>peer-discovered</c> message from a session that is not a hub.</summary>
    NotAHub,

    /// <summary>The host's <see cref="IHubAdmission"/> does not let the client use the hub.</summary>
    NotAdmitted,

    /// <summary>The host's <see cref="IHubAdmission"/> does not let the client into a network.</summary>
    NetworkNotAdmitted,

    /// <summary>The token with which the client was admitted has expired.</summary>
    AdmissionEnded,

    /// <summary>Limit <c>connections-per-address</c>.</summary>
    ConnectionsPerAddress,

    /// <summary>Limit <c>connects-per-address</c>.</summary>
    ConnectsPerAddress,

    /// <summary>Limit <c>connects-per-id</c>.</summary>
    ConnectsPerId,

    /// <summary>Limit <c>messages-per-address</c>; counts pauses in reading.</summary>
    MessagesPerAddress,

    /// <summary>Limit <c>members-per-network</c>.</summary>
    MembersPerNetwork,

    /// <summary>A session that exceeded its rate limit continuously for <c>bans.flood-time</c>.</summary>
    Flood,

    /// <summary>An address or id that is banned.</summary>
    Banned,

    /// <summary>A connection to a process that has not joined its cluster, or has lost contact with it.</summary>
    NoCluster,

    /// <summary>A relay connection to a hub that does not relay.</summary>
    NoRelay,

    /// <summary>Limit <c>relay.connections</c>, <c>relay.connections-per-address</c> or <c>relay.global-share</c>.</summary>
    RelayConnections,

    /// <summary>A relay connection that violated the relay protocol, or sent anything other than the packets of an encrypted link.</summary>
    RelayProtocol,

    /// <summary>The process is close to its limit of open files (<c>ulimit -n</c>).</summary>
    OpenFiles,

    /// <summary>Limit <c>memory</c>: too many clients are being throttled, or are reading large responses.</summary>
    Memory,

    /// <summary>An announce of a peer that runs a release before 0.7.0.</summary>
    OutdatedVersion,
}
