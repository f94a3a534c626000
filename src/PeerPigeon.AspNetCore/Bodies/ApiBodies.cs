using System.ComponentModel;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// The bodies of the status, messages, records, documents and health checks. A field without a default is required.

[Description("The peer's status: a superset of getStatus() in PeerPigeon 1.1.3.")]
internal sealed record StatusBody(
    [property: Description("The id of this peer: 40 hexadecimal characters.")] string PeerId,
    [property: Description("Whether the hub accepted this peer and the connection is open.")] bool Connected,
    [property: Description("The URL of the current or configured hub.")] string? SignalingUrl,
    [property: Description("The active network: home, or global while in fallback.")] string NetworkName,
    [property: Description("The home network.")] string OriginalNetworkName,
    [property: Description("Whether the peer has fallen back to the global network.")] bool IsInFallbackMode,
    [property: Description("Whether the peer may fall back.")] bool AllowGlobalFallback,
    [property: Description("Open links.")] int ConnectedCount,
    [property: Description("Open links plus links being opened.")] int TotalPeerCount,
    [property: Description("The peer looks for more links while it has fewer than this.")] int MinPeers,
    [property: Description("The maximum number of links, excluding a reserve.")] int MaxPeers,
    [property: Description("Peers discovered in the active network.")] int DiscoveredCount,
    [property: Description("Whether the peer connects at start.")] bool AutoConnect,
    [property: Description("Whether the peer links with peers that it discovers.")] bool AutoDiscovery,
    [property: Description("Whether a peer at its link limit replaces a distant neighbour with a nearer one.")] bool EvictionStrategy,
    [property: Description("Whether distance is the XOR of peer ids.")] bool XorRouting,
    [property: Description("This peer's name; null if it has none.")] string? Name,
    [property: Description("This peer's tags.")] Dictionary<string, string> Tags,
    [property: Description("member, server or leaf.")] string NodeType,
    [property: Description("Whether the home network requires a key to join.")] bool IsPrivate,
    [property: Description("Who can join the home network and read its messages, as text.")] string Privacy,
    [property: Description("The DTLS implementation for WebRTC links: openssl or managed; null if WebRTC is not used.")] string? Dtls,
    [property: Description("Open links for busy sessions and streams. They are not included in connectedCount.")] int OnDemandLinkCount,
    [property: Description("Members that this peer reaches through LAN discovery; null if that is off.")] int? LanPeerCount,
    [property: Description("Durable messages that wait in former home networks, by network.")] Dictionary<string, int> WaitingInOtherNetworks,
    [property: Description("Damage to the state directory that may have cost data, until it is cleared.")] string[] StorageLosses,
    [property: Description("The TCP ports that this peer exposes or forwards.")] PortBody[] Ports,
    [property: Description("Bytes since the peer started, by purpose.")] TrafficBody Traffic,
    [property: Description("The fallback state.")] FallbackBody Fallback,
    [property: Description("The state of the hub connection.")] HubBody Hub,
    [property: Description("Known peers to which the last attempt to link failed.")] UnreachablePeerBody[] UnreachablePeers,
    [property: Description("What needs an operator at this peer. The status events that report a change omit it.")] PeerProblemBody[] Problems)
    : IBody
{
    public static StatusBody Of(MeshStatus status, IEnumerable<MeshStatus.Problem> problems) => new(
        status.PeerId.ToString(), status.Connected, status.SignalingUrl?.OriginalString, status.NetworkName.Value, status.OriginalNetworkName.Value,
        status.IsInFallbackMode, status.AllowGlobalFallback, status.ConnectedCount, status.TotalPeerCount, status.MinPeers, status.MaxPeers,
        status.DiscoveredCount, status.AutoConnect, status.AutoDiscovery, status.EvictionStrategy, status.XorRouting, status.Name,
        BodyJson.Sorted(status.Tags), status.NodeType.ToText(), status.OriginalNetworkName.IsPrivate, status.Privacy, status.Dtls,
        status.OnDemandLinkCount, status.LanPeerCount, new(status.WaitingInOtherNetworks), [.. status.StorageLosses],
        [.. status.Ports.Select(PortBody.Of)], TrafficBody.Of(status.Traffic), FallbackBody.Of(status), HubBody.Of(status),
        [.. status.UnreachablePeers.Select(UnreachablePeerBody.Of)], PeerProblemBody.Of(problems));

    /// <summary>The status for an event. It lacks the problems, because a change of those causes no event.</summary>
    public static JObject ForEvent(MeshStatus status)
    {
        JObject json = Of(status, problems: []).ToJson();
        json.Remove("problems");
        return json;
    }
}

[Description("Bytes of frames and hub messages, without packet headers, link handshakes and transport keepalives.")]
internal sealed record TrafficBody(
    [property: Description("Messages, requests, records, documents and streams that this peer originates or is a recipient of.")] BytesBody Own,
    [property: Description("Frames that it carries for others, including the onward copies of a broadcast.")] BytesBody Forwarding,
    [property: Description("Membership, beacons, searches, frame ids, acknowledgements, comparisons and signalling.")] BytesBody Upkeep) : IBody
{
    public static TrafficBody Of(MeshTraffic traffic) => new(
        BytesBody.Of(traffic.Own), BytesBody.Of(traffic.Forwarding), BytesBody.Of(traffic.Upkeep));
}

[Description("The byte counts of one purpose.")]
internal sealed record BytesBody([property: Description("Bytes sent.")] long Sent, [property: Description("Bytes received.")] long Received) : IBody
{
    public static BytesBody Of(TrafficBytes bytes) => new(bytes.Sent, bytes.Received);
}

[Description("A peer that is known, but to which no link could be opened.")]
internal sealed record UnreachablePeerBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("The network.")] string NetworkName,
    [property: Description("The likely cause, as text.")] string Cause,
    [property: Description("What to do about it, as text.")] string Remedy) : IBody
{
    public static UnreachablePeerBody Of(UnreachablePeer peer) => new(peer.PeerId.ToString(), peer.NetworkName.Value, peer.Cause, peer.Remedy);
}

[Description("The fallback state.")]
internal sealed record FallbackBody(
    [property: Description("home, thin, fallback or returning.")] string State,
    [property: Description("Other peers in the home network; null if unknown.")] int? HomePeers,
    [property: Description("Peers in the home network that are excluded from homePeers, because no link to them opened.")] int UnreachableHomePeers,
    [property: Description("When the state began, ms since the Unix epoch; null before the peer connected.")] long? Since,
    [property: Description("When a timer next checks the state, ms since the Unix epoch; null if no timer is set.")] long? NextCheck) : IBody
{
    public static FallbackBody Of(MeshStatus status) => new(
        BodyJson.NameOf(status.Fallback.State), status.Fallback.HomePeers, status.Fallback.UnreachableHomePeers, status.Fallback.Since,
        status.Fallback.NextCheck);
}

[Description("The state of the hub connection.")]
internal sealed record HubBody(
    [property: Description("Whether the connection is open.")] bool Connected,
    [property: Description("The URL of the current or configured hub.")] string? Url,
    [property: Description("The hub's count of peers in the home network, including this one; null if the hub sends no counts.")] int? HomeCount,
    [property: Description("Whether the address tried last is this peer's own, so that it is waiting for newcomers.")] bool IsOwnAddress) : IBody
{
    public static HubBody Of(MeshStatus status) => new(
        status.Hub.Connected, status.Hub.Url?.OriginalString, status.Hub.HomeCount, status.Hub.IsOwnAddress);
}

internal sealed record PeersQuery([property: Description("Also list the on-demand links of busy sessions and streams.")] bool All = false) : IBody;

[Description("A peer that this one is linked with.")]
internal sealed record PeerBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("The name that it claims; null if none is known.")] string? Name,
    [property: Description("The network of the link.")] string NetworkName,
    [property: Description("connecting or connected.")] string Status,
    [property: Description("outgoing if this peer made the offer, else incoming.")] string Direction,
    [property: Description("Kind of link: webrtc or direct.")] string Link,
    [property: Description("When the link opened, ms since the Unix epoch; null while connecting.")] long? ConnectedAt,
    [property: Description("The software that it reports; null if unknown.")] string? Agent,
    [property: Description("Bytes of frames received.")] long BytesIn,
    [property: Description("Bytes of frames sent.")] long BytesOut,
    [property: Description("direct, or relay while the hub or a TURN server relays the link.")] string Path,
    [property: Description("Round-trip time of the path in ms; null while it has not been measured.")] double? RttMs,
    [property: Description("Whether the peer proved its id with its key when the link opened.")] bool Proven,
    [property: Description("member, server or leaf; null if the peer is not a known member.")] string? NodeType,
    [property: Description("Whether the link was opened for a busy session or a stream.")] bool OnDemand,
    [property: Description("Why the link avoids a path or sends smaller packets, such as a small MTU; null without a fault.")] string? PathFault,
    [property: Description("How to repair pathFault; null without a fault.")] string? PathRemedy) : IBody
{
    public static PeerBody Of(MeshPeer peer, MeshMember? member) => new(
        peer.PeerId.ToString(), member?.Name, peer.NetworkName.Value, peer.Status, peer.Direction, peer.Link, peer.ConnectedAt, peer.Agent,
        peer.BytesIn, peer.BytesOut, peer.Path, peer.RttMs, peer.IsProven, member?.NodeType.ToText(), peer.IsOnDemand, peer.PathFault,
        peer.PathRemedy);
}

internal sealed record MembersQuery(
    [property: Description("Words that must each occur in the name, node type, path or a KEY=VALUE tag, or begin the id, in any case.")]
    string? Search = null) : IBody;

[Description("The members of the active network, including those without a link to this peer.")]
internal sealed record MembersBody(
    [property: Description("The network.")] string NetworkName,
    [property: Description("The estimated member count, including this peer. It can exceed the list in a large network.")] int Estimate,
    [property: Description("The known members that match the search, sorted by name. A leaf knows the servers and the members that it has used.")] MemberBody[] Members,
    [property: Description("Whether the network is managed. `/api/roster` then also has the members that are offline.")] bool Managed) : IBody;

[Description("An exposed or forwarded TCP port, with its figures since the start.")]
internal sealed record PortBody(
    [property: Description("The service.")] string Service,
    [property: Description("Where an exposed service is connected to, or where a forwarded port listens.")] string Address,
    [property: Description("The name or id to which a port is forwarded; null for an exposed one.")] string? Member,
    [property: Description("The connections that are open.")] int Connections,
    [property: Description("All connections.")] long TotalConnections,
    [property: Description("Those that could not be opened, or whose stream broke.")] long FailedConnections,
    [property: Description("Bytes sent to members.")] long BytesSent,
    [property: Description("Bytes received from members.")] long BytesReceived) : IBody
{
    public static PortBody Of(MeshStatus.Port port) => new(
        port.Service, port.Address, port.Member, port.Connections, port.TotalConnections, port.FailedConnections, port.BytesSent, port.BytesReceived);
}

[Description("A member of a network.")]
internal sealed record MemberBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("The name that it claims; null if it has none.")] string? Name,
    [property: Description("The tags that it claims.")] Dictionary<string, string> Tags,
    [property: Description("Its roles, in a managed network.")] string[] Roles,
    [property: Description("member, server or leaf.")] string NodeType,
    [property: Description("direct or relay if there is a link to it; forwarded if it is reached through other members.")] string Path,
    [property: Description("When it was last known to be alive, ms since the Unix epoch, by this peer's clock.")] long? LastSeen,
    [property: Description("Its network.")] string NetworkName,
    [property: Description("The software that it reports; null if unknown.")] string? Agent,
    [property: Description("The protocol capabilities that it declares.")] string[] Capabilities,
    [property: Description("Whether it is suspected of having failed.")] bool Suspected,
    [property: Description("Whether its announcement was signed by its key.")] bool Verified) : IBody
{
    public static MemberBody Of(MeshMember member, string path) => new(
        member.PeerId.ToString(), member.Name, BodyJson.Sorted(member.Tags), [.. member.Roles], member.NodeType.ToText(), path,
        member.LastSeen?.ToUnixTimeMilliseconds(), member.NetworkName.Value, member.Agent, [.. member.Capabilities], member.IsSuspected,
        member.Verified);
}

[Description("A network as a hub lists it.")]
internal sealed record NetworkBody(
    [property: Description("Its name.")] string Name,
    [property: Description("Peers whose home it is.")] int Peers,
    [property: Description("Peers in it now.")] int Active,
    [property: Description("Its peers that have fallen back to global.")] int Fallback) : IBody
{
    public static NetworkBody Of(NetworkListing network) => new(network.Name.Value, network.Peers, network.Active, network.Fallback);
}

[Description("A broadcast to the active network, or a direct message to one peer.")]
internal sealed record MessageRequest(
    [property: Description("Non-blank text for a broadcast, or any JSON value for a direct message.")] AnyJson Content,
    [property: Description("The addressee's name or id. Omit it to broadcast.")] string? To = null,
    [property: Description("Fail with 409 not_encrypted instead of sending in clear text.")] bool RequireEncryption = false,
    [property: Description("Use the unauthenticated encryption of a 1.1.3 neighbour. It satisfies `requireEncryption`.")]
    bool AllowLegacyEncryption = false,
    [property: Description("Encrypt a broadcast for this 1.1.3 group. The peer must already have its key.")] string? Group = null) : IBody;

[Description("A message that was accepted for sending.")]
internal sealed record SentBody(
    [property: Description("Its id.")] string MessageId,
    [property: Description("The network in which it was sent.")] string NetworkName,
    [property: Description("False for a direct message to a 1.1.3 peer; omitted for a broadcast.")] bool? Acknowledged = null) : IBody
{
    public static SentBody Of(SentMessage sent) => new(sent.MessageId, sent.NetworkName.Value);
}

[Description("A direct message that was acknowledged, or passed to a 1.1.3 peer.")]
internal sealed record SentDirectBody(
    [property: Description("Its id.")] string MessageId,
    [property: Description("The network in which it was sent.")] string NetworkName,
    [property: Description("Whether the addressee acknowledged it. A 1.1.3 peer cannot acknowledge.")] bool Acknowledged) : IBody
{
    public static SentDirectBody Of(SentDirectMessage sent) => new(sent.MessageId, sent.NetworkName.Value, sent.Acknowledged);
}

[Description("A record of the DHT.")]
internal sealed record RecordBody(
    [property: Description("Its key.")] string Key,
    [property: Description("Its value, any JSON.")] AnyJson? Value,
    [property: Description("The id of the peer that wrote it.")] string Publisher,
    [property: Description("When it was written, ms since the Unix epoch, by the publisher's clock.")] long Timestamp,
    [property: Description("Its network.")] string NetworkName,
    [property: Description("Whether the publisher's key signed it.")] bool Verified,
    [property: Description("When it expires, ms since the Unix epoch.")] long Expires) : IBody
{
    public static RecordBody Of(DhtValue found) => new(
        found.Key, new AnyJson(found.Json.Raw.DeepClone()), found.Publisher.ToString(), found.Timestamp, found.NetworkName.Value, found.Verified,
        found.Expires);
}

[Description("A record that was written or deleted.")]
internal sealed record RecordKeptBody(
    [property: Description("Its key.")] string Key,
    [property: Description("Its network.")] string NetworkName,
    [property: Description("Other members that hold it.")] int Owners,
    [property: Description("Why no other member holds it, if `owners` is 0; omitted otherwise.")] string? Shortfall = null) : IBody
{
    public static RecordKeptBody Of(DhtPutResult put) => new(put.Key, put.NetworkName.Value, put.Owners, put.Shortfall);
}

[Description("A document of the home network.")]
internal sealed record DocumentBody(
    [property: Description("Its full name, including its owner, if it has one.")] string Name,
    [property: Description("Its value, any JSON.")] AnyJson? Value,
    [property: Description("The access mode: private, public, shared or frozen.")] string Space,
    [property: Description("The id of the peer that wrote this version.")] string Writer,
    [property: Description("The write time, ms since the Unix epoch, by the writer's clock.")] long Timestamp,
    [property: Description("Identifies this version on every member.")] string Version,
    [property: Description("Its network.")] string NetworkName,
    [property: Description("Whether the writer's key signed it.")] bool Verified,
    [property: Description("For a private document: ids of the peers that can read it; omitted otherwise.")] string[]? Readers = null,
    [property: Description("Up to 8 earlier versions, newest first; omitted if there are none.")] PastVersionBody[]? History = null,
    [property: Description("Metadata written by a 1.1.3 peer; omitted otherwise.")] AnyJson? Metadata = null,
    [property: Description("Concurrent versions that lose to this one, until the next write; omitted if there are none.")] DocumentBody[]? Conflicts = null,
    [property: Description("When its time to live ends, ms since the Unix epoch; omitted if it has none.")] long? Expires = null,
    [property: Description("True for a default or a create-only write, which any ordinary write beats; omitted otherwise.")] bool? Provisional = null)
    : IBody
{
    public static DocumentBody Of(Document document) => new(
        document.Name, new AnyJson(document.Json.Raw.DeepClone()), BodyJson.NameOf(document.Space), document.Writer.ToString(), document.Timestamp,
        document.Version, document.NetworkName.Value, document.Verified)
    {
        Readers = document.Readers.IsEmpty ? null : BodyJson.Texts(document.Readers),
        History = document.History.IsEmpty ? null : [.. document.History.Select(past => new PastVersionBody(past.Writer.ToString(), past.Time))],
        Metadata = document.Metadata is { } metadata ? new(metadata.DeepClone()) : null,
        Conflicts = document.Conflicts.IsEmpty ? null : [.. document.Conflicts.Select(Of)],
        Expires = document.Expires,
        Provisional = document.IsProvisional ? true : null,
    };
}

[Description("An earlier version of a document, as reported by later writers.")]
internal sealed record PastVersionBody(
    [property: Description("The id of the peer that wrote it.")] string Writer,
    [property: Description("The write time, ms since the Unix epoch, by the writer's clock.")] long Timestamp) : IBody;

[Description("A listed document, without its value.")]
internal sealed record DocumentInfoBody(
    [property: Description("Its full name, including its owner, if it has one.")] string Name,
    [property: Description("The access mode: private, public, shared or frozen.")] string Space,
    [property: Description("The id of the peer that wrote this version.")] string Writer,
    [property: Description("The write time, ms since the Unix epoch, by the writer's clock.")] long Timestamp,
    [property: Description("Identifies this version on every member.")] string Version,
    [property: Description("The size of the JSON value, after any encryption.")] long Bytes,
    [property: Description("Bytes received so far.")] long Arrived,
    [property: Description("Whether this peer can read it.")] bool IsReadable) : IBody
{
    public static DocumentInfoBody Of(DocumentInfo document) => new(
        document.Name, BodyJson.NameOf(document.Space), document.Writer.ToString(), document.Timestamp, document.Version, document.Bytes,
        document.Arrived, document.IsReadable);
}

[Description("A page of the documents.")]
internal sealed record DocumentsBody(
    [property: Description("The documents, sorted by name.")] DocumentInfoBody[] Documents,
    [property: Description("Pass it as `after` to get the next page; null on the last page.")] string? Next,
    [property: Description("Local changes that no other member is known to have.")] int Pending,
    [property: Description("Documents not listed because this peer lacks the network key for their names.")] int Unreadable,
    [property: Description("Their network.")] string NetworkName) : IBody
{
    public static DocumentsBody Of(DocumentPage page, IMeshStorage storage) => new(
        [.. page.Documents.Select(DocumentInfoBody.Of)], page.Next, storage.PendingCount, page.Unreadable, storage.NetworkName.Value);
}

[Description("The result of a deletion.")]
internal sealed record DocumentDeletedBody([property: Description("Whether there was a document.")] bool Deleted) : IBody;

[Description("The new home network.")]
internal sealed record NetworkRequest([property: Description("1 to 64 characters, no ':' and no control characters.")] string NetworkName) : IBody;

[Description("Whether the peer may fall back to the global network.")]
internal sealed record FallbackRequest([property: Description("Whether fallback is allowed.")] bool Allow) : IBody;

[Description("The hub to connect to.")]
internal sealed record ConnectRequest([property: Description("A ws, wss, http or https URL. Default: the previous hub.")] string? Url = null) : IBody;

[Description("The result of the liveness check.")]
internal sealed record LiveBody(
    [property: Description("live or wedged.")] string Status,
    [property: Description("live, starting, or what did not respond; omitted for unauthorized callers.")] string? Detail = null) : IBody;

[Description("The result of the readiness check.")]
internal sealed record ReadyBody(
    [property: Description("ready or waiting. The other fields are omitted for unauthorized callers.")] string Status,
    [property: Description("ready, grace (contact was lost recently), syncing (documents have not caught up), waiting or disconnected.")] string? Detail = null,
    [property: Description("Whether the hub connection is open.")] bool? Hub = null,
    [property: Description("Open links.")] int? Links = null,
    [property: Description("Whether records and documents can be written to disk.")] StorageBody? Storage = null,
    [property: Description("The depth of the durable queues.")] QueueHealthBody? Queue = null,
    [property: Description("In a managed network, whether the roster needs an admin.")] RosterHealthBody? Roster = null,
    [property: Description("What needs an operator at this peer. It does not affect the status.")] PeerProblemBody[]? Problems = null) : IBody;

[Description("The state of a managed network's roster.")]
internal sealed record RosterHealthBody(
    [property: Description("ok or warning.")] string Status,
    [property: Description("The problems, each with its remedy.")] string? Detail) : IBody;

[Description("The state of the record and document stores.")]
internal sealed record StorageBody(
    [property: Description("ok, nearly-full, damaged (a loss has not been cleared) or failing.")] string Status,
    [property: Description("What is nearly full, the latest loss, or why the last write failed.")] string? Detail) : IBody;

[Description("An error (RFC 9457).")]
internal sealed record ProblemBody(
    [property: Description("Always about:blank.")] string Type,
    [property: Description("The HTTP reason phrase.")] string Title,
    [property: Description("The HTTP status.")] int Status,
    [property: Description("What went wrong and how to fix it.")] string Detail,
    [property: Description("The machine-readable error code. JSON Lines uses the same codes.")] string Code) : IBody;
