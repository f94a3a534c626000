using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// All routes. The OpenAPI document and docs/reference/http-api.md are generated from this table. Building it must not read a field,
// because Describe builds it without a peer.
internal sealed partial class NodeApiEndpoints
{
    private const string Json = "application/json";

    private static readonly (string, string, string) HomeOnly =
        ("homeOnly", "boolean", "During a fallback, fail with home_away instead of using this peer's copies.");

    private static readonly (string, string, string) InGlobal = ("inGlobal", "boolean", "During a fallback, use the records of the global network.");

    private static readonly (string, string, string) DocumentOwner = ("owner", "string", "The name or id of the document's owner.");

    private static readonly (string, string, string) SpaceFilter =
        ("space", "string", "Look only in this space: private, public, shared or frozen. Use shared if this peer owns a document of that name.");

    private static readonly (string, string, string)[] RecordSelectors =
    [
        ("owner", "string", "For an owned record, the name or id of its owner."),
        ("frozen", "boolean", "Select that owner's frozen record."),
        HomeOnly,
        InGlobal,
    ];

    private static readonly (string, string, string) IfVersion = (
        "ifVersion", "string",
        "Fail with 409 unless the document has this version; empty means that it must not exist. If-Match and If-None-Match take precedence.");

    private static readonly (string, string)[] Preconditions =
    [
        ("If-Match", "Proceed only if the document has one of these ETags, or with * if it exists."),
        ("If-None-Match", "Proceed only if the document has none of these ETags, or with * if it does not exist."),
    ];

    /// <summary>The routes without a peer, for a mapping that finds the peer with each request. Their handlers cannot be called.</summary>
    public static IEnumerable<ApiRoute> Describe() => new NodeApiEndpoints().Routes();

    public IEnumerable<ApiRoute> Routes() =>
    [
        new("GET", "/api/status", "Get the peer's status", http => OkAsync(http, _commands.Status())) { Responses = [(200, typeof(StatusBody), Json)] },
        new("GET", "/api/peers", "List linked peers", http => OkAsync(http, _commands.Peers(QueryOf(http).OptionalFlag("all"))))
        {
            Query = [("all", "boolean", "Also list the on-demand links of busy sessions and streams.")],
            Responses = [(200, typeof(PeerBody[]), Json)],
            Problems = [400],
        },
        new("GET", "/api/members", "List the members of the active network", http => OkAsync(http, _commands.Members(QueryOf(http).OptionalText("search"))))
        {
            Query = [("search", "string", "Words that must each occur in the name, node type, path or a KEY=VALUE tag, or begin the id, in any case.")],
            Responses = [(200, typeof(MembersBody), Json)]
        },
        new("GET", "/api/networks", "List the hub's networks", async http => await OkAsync(http, await _commands.NetworksAsync(http.RequestAborted)))
        {
            Description = "Unlisted networks are omitted.",
            IsForRooms = false,
            Responses = [(200, typeof(NetworkBody[]), Json)],
            Problems = [409, 502],
        },
        new("POST", "/api/messages", "Send a broadcast or a direct message", SendAsync)
        {
            Description = "A broadcast returns 202 once a link has accepted it. A direct message returns 200 when acknowledged, "
                + "202 for a 1.1.3 peer (which cannot acknowledge), 504 not_acknowledged after 10 s, or 404 unknown_peer.",
            Body = typeof(MessageRequest),
            Responses = [(200, typeof(SentDirectBody), Json), (202, typeof(SentBody), Json)],
            Problems = [400, 404, 409, 413, 503, 504],
        },
        .. MessagingRoutes(),
        .. QueueRoutes(),
        .. RosterRoutes(),
        .. FleetRoutes(),
        ConnectRoute(),
        new("PUT", "/api/dht/{**key}", "Write a record", PutRecordAsync)
        {
            Description = $"The body is the value, any JSON. A key is at most {DhtKey.MaxNameLength} characters.",
            Body = typeof(System.Text.Json.Nodes.JsonNode),
            Query =
            [
                ("space", "string", "private, public or frozen. Private and frozen records are owned by the writer."),
                ("owned", "boolean", "Make this peer the owner, so that no other peer can write the record."),
                ("readers", "string", "Comma-separated names or ids of the other peers that can read it. Default: all members."),
                ("ttl", "integer", "Seconds until it expires, 1 to 86400."),
                HomeOnly,
                InGlobal,
            ],
            Responses = [(200, typeof(RecordKeptBody), Json)],
            Problems = [400, 403, 409, 413, 503, 507],
        },
        new("GET", "/api/dht/{**key}", "Read a record", GetRecordAsync)
        {
            Query = RecordSelectors,
            Responses = [(200, typeof(RecordBody), Json)],
            Problems = [400, 404, 409, 503],
        },
        new("DELETE", "/api/dht/{**key}", "Delete a record", DeleteRecordAsync)
        {
            Query =
            [
                ("space", "string", "private or frozen selects this peer's own record, as for a write."),
                ("owned", "boolean", "Select this peer's own record."),
                .. RecordSelectors,
            ],
            Responses = [(200, typeof(RecordKeptBody), Json)],
            Problems = [400, 403, 409, 503],
        },
        .. DocumentRoutes().Concat(CollectionRoutes()).Select(WithBucket),
        .. StoreRoutes(),
        .. StateRoutes(),
        new("PUT", "/api/network", "Choose the home network", async http =>
            await OkAsync(http, await _commands.SetNetworkAsync((await BodyAsync(http)).Text("networkName"), http.RequestAborted)))
        {
            Description = "Returns 409 connected_already unless the peer is disconnected. Waiting to reconnect counts as connected.",
            IsForRooms = false,
            Body = typeof(NetworkRequest),
            Responses = [(200, typeof(StatusBody), Json)],
            Problems = [400, 409],
        },
        new("PUT", "/api/fallback", "Allow or forbid fallback to the global network", async http =>
            await OkAsync(http, await _commands.SetFallbackAsync((await BodyAsync(http)).Flag("allow"), http.RequestAborted)))
        {
            Description = "Returns when the choice is saved; after 507, it is only in effect. At the next start, the option AllowGlobalFallback "
                + "overrides it, and a private or managed network uses only that option.",
            IsForRooms = false,
            Body = typeof(FallbackRequest),
            Responses = [(200, typeof(StatusBody), Json)],
            Problems = [400, 507],
        },
        new("POST", "/api/connect", "Connect to a hub", ConnectToHubAsync)
        {
            Body = typeof(ConnectRequest),
            IsBodyOptional = true,
            Responses = [(200, typeof(StatusBody), Json)],
            Problems = [400, 409, 503],
        },
        new("POST", "/api/disconnect", "Leave the network", async http => await OkAsync(http, await _commands.DisconnectAsync(http.RequestAborted)))
        {
            Responses = [(200, typeof(StatusBody), Json)],
        },
        new("GET", "/api/events", "Stream events as Server-Sent Events", http => _events.ServeAsync(http))
        {
            IsStreaming = static _ => true,
            Description = "Each event is one JSON object, as in `join --json`: status, network, peer-connected, peer-disconnected, message, binary, stream, "
                + "member-joined, member-left, messages-missed, error. A stream begins with the status. "
                + "With Last-Event-ID it resumes after that event. If that is not "
                + $"possible, it sends `gap` (with `missed`, a count or null), the retained events and the status. The last {EventHistory.MaxEvents} "
                + $"events are retained until {EventHistory.Linger.TotalMinutes:0} minutes after the last client leaves. Beyond {ServerSentEvents.MaxStreams} streams a client gets 503, or, if it accepts "
                + "text/event-stream, a stream that ends after the error `busy`, so that a browser reconnects. "
                + $"A client that falls {EventStream.MaxWaiting} events or {EventStream.MaxWaitingBytes >> 20} MiB behind is disconnected.",
            Query = [("lastEventId", "string", "Replaces the Last-Event-ID header for a new EventSource. The header takes precedence.")],
            Headers = [("Last-Event-ID", "Resume after the event with this id.")],
            Responses = [(200, null, "text/event-stream")],
            Problems = [503],
        },
        new("GET", "/health/live", "Check that the peer's actors respond", http => _health.LiveAsync(http))
        {
            IsOpen = true,
            Description = $"503 when an actor or event handler has not responded within {MeshHealth.LiveTimeout.TotalSeconds:0} s.",
            Responses = [(200, typeof(LiveBody), Json), (503, typeof(LiveBody), Json)],
        },
        new("GET", "/health/ready", "Check that a hub or a peer is reachable", http => _health.ReadyAsync(http))
        {
            IsOpen = true,
            Description = $"503 before the first connection, after {MeshHealth.Grace.TotalSeconds:0} s without one, after a disconnect, "
                + "and while documents are syncing. A full disk or a loss shows in `storage`, and failed messages in `queue`. "
                + "`problems` lists these and all others, such as a leaf without a server. None of them affects readiness.",
            Responses = [(200, typeof(ReadyBody), Json), (503, typeof(ReadyBody), Json)],
        },
    ];
}
