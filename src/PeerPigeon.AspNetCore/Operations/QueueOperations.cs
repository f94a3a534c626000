namespace PeerPigeon.AspNetCore;

/// <summary>Durable messages.</summary>
internal static class QueueOperations
{
    public static Operation<EnqueueRequest, EnqueuedBody> Enqueue { get; } = Operation.WithBody<EnqueueRequest, EnqueuedBody>(
        "enqueue", "POST", "/api/enqueue", "Send a durable message",
        static async (mesh, request, stop) => await mesh.Queue.EnqueueAsync(request, stop), status: 202) with
    {
        Description = "Responds when the message is on this peer's disk. The member may be absent. Sender and addressee need a state directory."
            + " Workers and subscribers do not.",
        Problems = [400, 404, 409, 413, 503, 507],
    };

    public static Operation<EnqueueRequest, EnqueuedBody> EnqueueAll { get; } = Operation.WithBody<EnqueueRequest, EnqueuedBody>(
        "enqueueAll", "POST", "/api/enqueue/all", "Send a durable message to every member of a selection",
        static async (mesh, request, stop) => await mesh.Queue.EnqueueAllAsync(request, stop), status: 202) with
    {
        Description = "It goes to every other member, or to all with `tag` or `role`, including those that are absent. One id stands for all.",
        Problems = [400, 404, 409, 413, 503, 507],
    };

    public static Operation<NoFields, QueueUsageBody> Usage { get; } = Operation.WithQuery<NoFields, QueueUsageBody>(
        "queueUsage", "GET", "/api/queue", "Count the durable messages of each addressee and subscriber",
        static async (mesh, _, stop) => await mesh.Queue.UsageAsync(stop)) with
    {
        Problems = [409],
    };

    public static Operation<MessagesQuery, QueuePageBody> List { get; } = Operation.WithQuery<MessagesQuery, QueuePageBody>(
        "queue", "GET", "/api/queue/messages", "List the durable messages that this peer has enqueued",
        static async (mesh, query, stop) => await mesh.Queue.ListAsync(query, stop)) with
    {
        Description = "Waiting messages, failed messages and recently finished messages, oldest first.",
        Problems = [400, 404, 409],
    };

    public static Operation<QueuedQuery, QueuedBody> Get { get; } = Operation.WithQuery<QueuedQuery, QueuedBody>(
        "queueGet", "GET", "/api/queue/messages/{messageId}", "Get the state and the content of a durable message",
        static async (mesh, query, stop) => await mesh.Queue.GetAsync(query, stop)) with
    {
        Description = "A message that has failed also gives 200. Check its `state`.",
        Problems = [400, 404, 409],
    };

    public static Operation<QueuedRequest, QueueStateBody> Cancel { get; } = Operation.WithBody<QueuedRequest, QueueStateBody>(
        "queueCancel", "POST", "/api/queue/cancel", "Cancel a waiting durable message",
        static async (mesh, request, stop) => await mesh.Queue.CancelAsync(request, stop)) with
    {
        Description = "A message that has already finished keeps its state. A cancelled one becomes handled if the cancellation came too late.",
        Problems = [400, 404, 409, 507],
    };

    public static Operation<QueuedRequest, QueueStateBody> Reject { get; } = Operation.WithBody<QueuedRequest, QueueStateBody>(
        "queueReject", "POST", "/api/queue/reject", "Reject an incoming message that keeps failing",
        static async (mesh, request, stop) => await mesh.Queue.RejectAsync(request, stop)) with
    {
        Description = "`GET /api/queue/messages?from=*` lists such messages. The content is kept, so that it can be retried or purged.",
        Problems = [400, 404, 409, 503, 507],
    };

    public static Operation<RetryRequest, RetriedBody> Retry { get; } = Operation.WithBody<RetryRequest, RetriedBody>(
        "queueRetry", "POST", "/api/queue/retry", "Enqueue failed messages again",
        static async (mesh, request, stop) => await mesh.Queue.RetryAsync(request, stop)) with
    {
        Description = "They keep their ids and their order, and their attempts and lifetime start again. 409 conflict: it has not failed.",
        Problems = [400, 404, 409, 507],
    };

    public static Operation<PurgeRequest, PurgedBody> Purge { get; } = Operation.WithBody<PurgeRequest, PurgedBody>(
        "queuePurge", "POST", "/api/queue/purge", "Delete failed messages",
        static async (mesh, request, stop) => await mesh.Queue.PurgeAsync(request, stop)) with
    {
        Description = "409 conflict: the message with this id has not failed.",
        Problems = [400, 404, 409, 507],
    };

    public static Operation<UnsubscribeRequest, UnsubscribedBody> Unsubscribe { get; } = Operation.WithBody<UnsubscribeRequest, UnsubscribedBody>(
        "queueUnsubscribe", "POST", "/api/queue/unsubscribe", "Delete a subscriber or one of its topics",
        static async (mesh, request, stop) => await mesh.Queue.UnsubscribeAsync(request, stop)) with
    {
        Description = "It applies to the whole network, and every publisher discards the waiting and failed events. 409 conflict: a running "
            + "replica still handles the topic. In a managed network, this request needs the API's token, also on loopback.",
        Token = TokenNeed.InManagedNetwork,
        Problems = [400, 404, 409, 503, 507],
    };

    public static Operation<ReplayRequest, ReplayChangeBody> Replay { get; } = Operation.WithBody<ReplayRequest, ReplayChangeBody>(
        "queueReplay", "POST", "/api/queue/replay", "Send a subscriber the events that this peer's outbox has kept",
        static async (mesh, request, stop) => await mesh.Queue.ReplayAsync(request, stop)) with
    {
        Description = "`GET /api/queue` shows the progress. 409 conflict: the outbox has no `KeepEvents`, or the subscriber has a replay.",
        Token = TokenNeed.InManagedNetwork,
        Problems = [400, 409, 503],
    };

    public static Operation<DecryptRequest, DecryptedBody> Decrypt { get; } = Operation.WithBody<DecryptRequest, DecryptedBody>(
        command: null, "POST", "/api/queue/decrypt", "Deliver the messages for a machine that this one has replaced",
        static async (mesh, request, stop) => await mesh.Queue.DecryptAsync(request, stop)) with
    {
        Description = "409 conflict: this member has not replaced the owner of the key.",
        Problems = [400, 409, 507],
    };

    public static Operation[] All => [Enqueue, EnqueueAll, Usage, List, Get, Cancel, Reject, Retry, Purge, Unsubscribe, Replay, Decrypt];
}
