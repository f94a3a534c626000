using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The calls of <see cref="IMeshQueue"/> that the durable actor answers. They ignore the times of a query.</summary>
internal sealed class QueueCalls(MeshCalls calls, MeshView view)
{
    public async Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery query, CancellationToken cancellationToken) =>
        await AskAsync<QueuedMessage[]>(new ListQueue(query), cancellationToken);

    public Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancellationToken) =>
        AskAsync<QueuedMessage>(new GetMessage(Required(messageId)), cancellationToken);

    public async Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancellationToken)
    {
        TopicPayload payload = await AskAsync<TopicPayload>(new GetContent(Required(messageId)), cancellationToken);
        return new(payload.Bytes, view.Serializer)
        {
            Headers = MessageMetadata.Strip(payload.Headers), DeduplicationKey = MessageMetadata.KeyOf(payload),
            CreatedAt = MessageMetadata.CreationOf(payload),
        };
    }

    /// <returns>The id of the event with a deduplication key; null if there is none.</returns>
    public async Task<string?> FindEventAsync(string topic, string key, CancellationToken cancellationToken) =>
        (await AskAsync<FoundEvent>(new FindEvent(topic, key), cancellationToken)).MessageId;

    public Task<QueueUsage> GetUsageAsync(CancellationToken cancellationToken) =>
        AskAsync<QueueUsage>(new GetQueueUsage(), cancellationToken);

    public Task<QueueState> CancelAsync(string messageId, CancellationToken cancellationToken) =>
        AskAsync<QueueState>(new CancelMessage(Required(messageId)), cancellationToken);

    public Task RejectAsync(string messageId, CancellationToken cancellationToken) =>
        AskAsync<QueueState>(new RejectMessage(Required(messageId)), cancellationToken);

    public Task RetryAsync(string messageId, TimeSpan? expiresIn, CancellationToken cancellationToken) =>
        AskAsync<Total>(new RetryMessages(Required(messageId), new FailedQuery(), LifetimeOf(expiresIn)), cancellationToken);

    public async Task<int> RetryAllAsync(FailedQuery query, TimeSpan? expiresIn, CancellationToken cancellationToken) =>
        (int)(await AskAsync<Total>(new RetryMessages(MessageId: null, query, LifetimeOf(expiresIn)), cancellationToken)).Value;

    public Task PurgeAsync(string messageId, CancellationToken cancellationToken) =>
        AskAsync<Total>(new PurgeMessages(Required(messageId), new FailedQuery()), cancellationToken);

    public async Task<int> PurgeFailedAsync(FailedQuery query, CancellationToken cancellationToken) =>
        (int)(await AskAsync<Total>(new PurgeMessages(MessageId: null, query), cancellationToken)).Value;

    public async Task<int> DecryptAsync(IPeerKey oldKey, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(oldKey);
        var total = 0;
        while ((await AskAsync<Total>(new DecryptMessages(oldKey), cancellationToken)).Value is > 0 and var count)
            total += (int)count;
        return total;
    }

    public async Task WaitUntilSubscribedAsync(CancellationToken cancellationToken)
    {
        using MeshShutdown.CallScope scope = view.Ending.CreateScope(CallLimits.OpenEnded, cancellationToken);
        while (await AskAsync<ReceiptState>(new GetRegistration(), cancellationToken) is { Changed: { } changed })
            await AwaitChangeAsync(changed, scope.Token, cancellationToken);
    }

    public async Task<IReadOnlyList<string>> DeleteSubscriberAsync(
        string subscriber, string? topic, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        DeleteSubscriber command = new(To.Subscriber(subscriber), topic is null ? null : Payloads.CheckTopic(topic, allowsWildcards: true));
        return await AskAsync<string[]>(command, cancellationToken);
    }

    /// <summary>Waits for the task of a <see cref="ReceiptState"/>.</summary>
    /// <param name="untilEnd">The caller's token, linked to the end of the mesh.</param>
    public static async Task AwaitChangeAsync(Task changed, CancellationToken untilEnd, CancellationToken cancellationToken)
    {
        try
        {
            await changed.WaitAsync(untilEnd);
            await Task.Yield();      // the durable actor completes that task
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw MeshShutdown.HasEnded();
        }
    }

    private static long? LifetimeOf(TimeSpan? expiresIn) => expiresIn is { } lifetime ? DurableId.LifetimeOf(lifetime) : null;

    private static string Required(string messageId) => messageId ?? throw new ArgumentNullException(nameof(messageId));

    private async Task<T> AskAsync<T>(IQueueCommand command, CancellationToken cancellationToken) =>
        await calls.PublishAsync<T>(new MeshProtocol.UseQueues(command), cancellationToken);
}
