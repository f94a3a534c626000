using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// All routes. The OpenAPI document, also docs/reference/openapi.json, is generated from this table. Building it must not read a field,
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
        .. Operations.All.Select(RouteOf),
        new("POST", "/api/messages", "Send a broadcast or a direct message", SendAsync)
        {
            Description = "A broadcast returns 202 once a link has accepted it. A direct message returns 200 when acknowledged, "
                + "202 for a 1.1.3 peer (which cannot acknowledge), 504 not_acknowledged after 10 s, or 404 unknown_peer.",
            Body = typeof(MessageRequest),
            Responses = [(200, typeof(SentDirectBody), Json), (202, typeof(SentBody), Json)],
            Problems = [400, 404, 409, 413, 503, 504],
        },
        SubscribeRoute(),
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
        BackupRoute(),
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
