namespace PeerPigeon.AspNetCore;

/// <summary>Topics and requests.</summary>
internal static class MessagingOperations
{
    public static Operation<PublishRequest, PublishedBody> Publish { get; } = Operation.WithBody<PublishRequest, PublishedBody>(
        "publish", "POST", "/api/publish", "Publish a message on a topic",
        static async (mesh, request, stop) => await mesh.Messaging.PublishAsync(request, stop), status: 202) with
    {
        Description = "The current subscribers in the home network receive it.",
        Problems = [400, 409, 413, 503],
    };

    public static Operation<PublishBatchRequest, PublishedBatchBody> PublishBatch { get; } =
        Operation.WithBody<PublishBatchRequest, PublishedBatchBody>(
            command: null, "POST", "/api/publish/batch", "Publish several messages on a topic",
            static async (mesh, request, stop) => await mesh.Messaging.PublishAsync(request, stop), status: 202) with
        {
            Description = "It stops after a second if the line is slow, and at the first message that fails. "
                + "The response is a problem only if nothing was published.",
            Problems = [400, 409, 413, 503],
        };

    public static Operation<WaitUntilKnownRequest, KnownBody> WaitUntilKnown { get; } = Operation.WithBody<WaitUntilKnownRequest, KnownBody>(
        "waitUntilKnown", "POST", "/api/wait-until-known", "Wait until members know this peer's subscriptions",
        static async (mesh, request, stop) => await mesh.Messaging.WaitUntilKnownAsync(request, stop)) with
    {
        Description = "Call it after opening a subscription, and before you start a publisher by other means than a request. "
            + "It fails with peer_unreachable if a member does not confirm within 10 s.",
        IsBodyOptional = true,
        Problems = [400, 404, 409, 503],
    };

    public static Operation<AskRequest, ReplyBody> Ask { get; } = Operation.WithBody<AskRequest, ReplyBody>(
        "ask", "POST", "/api/ask", "Send a request to one member and wait for its reply",
        static async (mesh, request, stop) => await mesh.Messaging.AskAsync(request, stop)) with
    {
        Description = "502 handler_failed: the handler threw. 504 outcome_unknown: no reply came, and the request may have run.",
        Problems = [400, 404, 409, 413, 502, 503, 504],
    };

    public static Operation<AskRequest, RepliesBody> AskAll { get; } = Operation.WithBody<AskRequest, RepliesBody>(
        "askAll", "POST", "/api/ask/all", "Send a request to all matching members",
        static async (mesh, request, stop) => await mesh.Messaging.AskAllAsync(request, stop)) with
    {
        Description = "Responds when every member that handles the topic has replied, or at the deadline. "
            + "A matching member that may be running, but cannot be reached, has the error peer_unreachable.",
        Problems = [400, 409, 413, 503],
    };

    public static Operation[] All => [Publish, PublishBatch, WaitUntilKnown, Ask, AskAll];
}
