using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// Topics and requests. The bodies have the fields of the JSON Lines commands.
internal sealed partial class NodeApiEndpoints
{
    private IEnumerable<ApiRoute> MessagingRoutes() =>
    [
        new("POST", "/api/publish", "Publish a message on a topic", Command(() => _commands.Messaging.PublishAsync, StatusCodes.Status202Accepted))
        {
            Description = "The current subscribers in the home network receive it.",
            Body = typeof(PublishRequest),
            Responses = [(202, typeof(PublishedBody), Json)],
            Problems = [400, 409, 413, 503],
        },
        new("GET", "/api/subscribe", "Subscribe to a topic, as Server-Sent Events", SubscribeAsync)
        {
            IsStreaming = static _ => true,
            Description = "Each event is a `message` as in `join --json`, with `topic`, `from`, `fromName`, `content`, `headers`, `group` and `missed`, "
                + "the number of messages lost before it. The subscription ends with the connection, and counts towards the limit of event streams.",
            Query =
            [
                ("topic", "string", "Required. A topic, or a pattern in which * matches one token and a final > matches one or more."),
                ("group", "string", "Share the topic with the other subscriptions of this group: each message goes to one of them."),
                ("monitor", "boolean", "Skip messages instead of slowing publishers down. Default: true only for the pattern >."),
            ],
            RequiredQuery = "topic",
            Responses = [(200, null, "text/event-stream")],
            Problems = [400, 409, 503],
        },
        new("POST", "/api/wait-until-known", "Wait until members know this peer's subscriptions",
            Command(() => _commands.Messaging.WaitUntilKnownAsync))
        {
            Description = "Call it after opening a subscription, and before you start a publisher by other means than a request. "
                + "It fails with peer_unreachable if a member does not confirm within 10 s.",
            Body = typeof(WaitUntilKnownRequest),
            IsBodyOptional = true,
            Responses = [(200, typeof(KnownBody), Json)],
            Problems = [400, 404, 409, 503],
        },
        new("POST", "/api/ask", "Send a request to one member and wait for its reply", Command(() => _commands.Messaging.AskAsync))
        {
            Description = "502 handler_failed: the handler threw. 504 outcome_unknown: no reply came, and the request may have run.",
            Body = typeof(AskRequest),
            Responses = [(200, typeof(ReplyBody), Json)],
            Problems = [400, 404, 409, 413, 502, 503, 504],
        },
        new("POST", "/api/ask/all", "Send a request to all matching members", Command(() => _commands.Messaging.AskAllAsync))
        {
            Description = "Responds when every member that handles the topic has replied, or at the deadline. "
                + "A matching member that may be running, but cannot be reached, has the error peer_unreachable.",
            Body = typeof(AskRequest),
            Responses = [(200, typeof(RepliesBody), Json)],
            Problems = [400, 409, 413, 503],
        },
    ];

    // Messages wait in the subscription, which counts those that a slow client misses.
    private Task SubscribeAsync(HttpContext http)
    {
        // Repeated values would be joined into one topic with a comma, which never matches.
        if (http.Request.Query["topic"].Count > 1)
            throw new MeshException(MeshErrors.BadTopic, "'topic' is given more than once; use a pattern, or one stream for each topic");
        CommandFields fields = QueryOf(http);
        (string topic, ReceiveOptions options) = (fields.Text("topic"), MessagingFields.SubscribeOptions(fields));
        return _streams.ServeAsync(
            http,
            stop => _commands.Messaging.SubscribeAsync(topic, options, stop),
            message => _eventLines.Of("message", MeshJson.FieldsOf(message, options.Group)),
            capacity: 1);
    }

    private static RequestDelegate Command(
        Func<Func<CommandFields, CancellationToken, Task<JObject>>> find, int status = StatusCodes.Status200OK) =>
        async http =>
        {
            CommandFields body = await BodyAsync(http);
            if (!body.Has("to"))
                RefuseSelectorsInQuery(http);
            await Problems.WriteJsonAsync(http, status, await find()(body, http.RequestAborted));
        };
}
