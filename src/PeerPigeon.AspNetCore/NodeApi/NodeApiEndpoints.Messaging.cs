using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

// Topics and requests. The bodies have the fields of the JSON Lines commands.
internal sealed partial class NodeApiEndpoints
{
    private IEnumerable<ApiRoute> MessagingRoutes() =>
    [
        new("POST", "/api/publish", "Publish a message on a topic", Command(_commands.Messaging.PublishAsync, StatusCodes.Status202Accepted))
        {
            Description = "The current subscribers in the home network receive it.",
            Body = typeof(PublishRequest),
            Responses = [(202, typeof(PublishedBody), Json)],
            Problems = [400, 409, 413, 503],
        },
        new("GET", "/api/subscribe", "Subscribe to a topic, as Server-Sent Events", http => SubscribeAsync(http, QueryOf(http).Text("topic")))
        {
            IsStreaming = static _ => true,
            Description = "Each event is a `message` as in `join --json`, with `topic`, `from`, `fromName`, `content` and `missed`, the number of "
                + "messages skipped before it. The subscription ends with the connection, and counts towards the limit of event streams.",
            Query = [("topic", "string", "Required. A topic, or a pattern in which * matches one token and a final > matches one or more.")],
            RequiredQuery = "topic",
            Responses = [(200, null, "text/event-stream")],
            Problems = [400, 409, 503],
        },
        new("POST", "/api/ask", "Send a request to one member and wait for its reply", Command(_commands.Messaging.AskAsync))
        {
            Description = "502 handler_failed: the handler threw. 504 outcome_unknown: no reply came, and the request may have run.",
            Body = typeof(AskRequest),
            Responses = [(200, typeof(ReplyBody), Json)],
            Problems = [400, 404, 409, 413, 502, 503, 504],
        },
        new("POST", "/api/ask/all", "Send a request to all matching members", Command(_commands.Messaging.AskAllAsync))
        {
            Description = "Responds when every member that handles the topic has replied, or at the deadline.",
            Body = typeof(AskRequest),
            Responses = [(200, typeof(RepliesBody), Json)],
            Problems = [400, 409, 413, 503],
        },
        new("POST", "/api/enqueue", "Send a durable message to one member", Command(_commands.Messaging.EnqueueAsync, StatusCodes.Status202Accepted))
        {
            Description = "Responds when the message is on this peer's disk. The member may be absent. Both sides need a state directory.",
            Body = typeof(EnqueueRequest),
            Responses = [(202, typeof(EnqueuedBody), Json)],
            Problems = [400, 404, 409, 413, 503, 507],
        },
    ];

    // Messages wait in the subscription, which counts those that a slow client misses.
    private Task SubscribeAsync(HttpContext http, string topic) => _streams.ServeAsync(
        http,
        stop => _commands.Messaging.SubscribeAsync(topic, acceptsDurable: false, stop),
        message => _eventLines.Of("message", MeshJson.FieldsOf(message)),
        capacity: 1);

    private static RequestDelegate Command(Func<CommandFields, CancellationToken, Task<JObject>> run, int status = StatusCodes.Status200OK) =>
        async http =>
        {
            CommandFields body = await BodyAsync(http);
            if (!body.Has("to"))
                RefuseSelectorsInQuery(http);
            await Problems.WriteJsonAsync(http, status, await run(body, http.RequestAborted));
        };
}
