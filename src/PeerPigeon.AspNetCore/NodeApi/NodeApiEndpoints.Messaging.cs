using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// Subscriptions to topics.
internal sealed partial class NodeApiEndpoints
{
    private ApiRoute SubscribeRoute() => new("GET", "/api/subscribe", "Subscribe to a topic, as Server-Sent Events", SubscribeAsync)
    {
        IsStreaming = static _ => true,
        Description = "Each event is a `message` as in `join --json`, with `topic`, `from`, `fromName`, `content`, `headers`, `user`, `group` and "
            + "`missed`, the number of messages lost before it. "
            + "The subscription ends with the connection, and counts towards the limit of event streams.",
        Query =
        [
            ("topic", "string", "Required. A topic, or a pattern in which * matches one token and a final > matches one or more."),
            ("group", "string", "Share the topic with the other subscriptions of this group: each message goes to one of them."),
            ("monitor", "boolean", "Skip messages instead of slowing publishers down. Default: true only for the pattern >."),
        ],
        RequiredQuery = "topic",
        Responses = [(200, null, "text/event-stream")],
        Problems = [400, 409, 503],
    };

    // Messages wait in the subscription, which counts those that a slow client misses. Those of a group can still go to another member there.
    private Task SubscribeAsync(HttpContext http)
    {
        // Repeated values would be joined into one topic with a comma, which never matches.
        if (http.Request.Query["topic"].Count > 1)
            throw new MeshException(MeshErrors.BadTopic, "'topic' is given more than once; use a pattern, or one stream for each topic");
        CommandFields fields = QueryOf(http);
        string topic = fields.Text("topic");
        ReceiveOptions options = MessagingFields.SubscribeOptions(fields);
        return _streams.ServeAsync(
            http,
            stop => _commands.Messaging.SubscribeAsync(topic, options, stop),
            message => _eventLines.Of("message", EventFields.FieldsOf(message, options.Group)),
            capacity: options.Group is null && _commands.Heap is null ? MaxQueuedChanges : 1);
    }
}
