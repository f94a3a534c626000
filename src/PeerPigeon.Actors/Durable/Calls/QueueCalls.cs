using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Implements <see cref="IMeshQueue"/> with calls to the durable actor.</summary>
internal sealed class QueueCalls(MeshCalls calls, MeshView view) : IMeshQueue
{
    public async Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery? query = null, CancellationToken cancellationToken = default) =>
        await AskAsync<QueuedMessage[]>(new ListQueue(query ?? new()), cancellationToken);

    public Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<QueuedMessage>(new GetMessage(Required(messageId)), cancellationToken);

    public async Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancellationToken = default)
    {
        TopicPayload payload = await AskAsync<TopicPayload>(new GetContent(Required(messageId)), cancellationToken);
        return new(payload.Bytes, view.Serializer)
        {
            Headers = MessageMetadata.Strip(payload.Headers), DeduplicationKey = MessageMetadata.KeyOf(payload),
            CreatedAt = MessageMetadata.CreationOf(payload),
        };
    }

    public Task<QueueUsage> GetUsageAsync(CancellationToken cancellationToken = default) =>
        AskAsync<QueueUsage>(new GetQueueUsage(), cancellationToken);

    public Task<QueueState> CancelAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<QueueState>(new CancelMessage(Required(messageId)), cancellationToken);

    public Task RejectAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<QueueState>(new RejectMessage(Required(messageId)), cancellationToken);

    public Task RetryAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<Total>(new RetryMessages(Required(messageId), new FailedQuery(), Lifetime: null), cancellationToken);

    public async Task<int> RetryAllAsync(FailedQuery? query = null, TimeSpan? expiresIn = null, CancellationToken cancellationToken = default)
    {
        RetryMessages command = new(MessageId: null, query ?? new(), expiresIn is { } lifetime ? DurableId.LifetimeOf(lifetime) : null);
        return (int)(await AskAsync<Total>(command, cancellationToken)).Value;
    }

    public Task PurgeAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<Total>(new PurgeMessages(Required(messageId), new FailedQuery()), cancellationToken);

    public Task<int> PurgeAllAsync(To? to = null, CancellationToken cancellationToken = default) =>
        PurgeFailedAsync(new FailedQuery { To = to, State = QueueState.Dead }, cancellationToken);

    public async Task<int> PurgeFailedAsync(FailedQuery? query = null, CancellationToken cancellationToken = default) =>
        (int)(await AskAsync<Total>(new PurgeMessages(MessageId: null, query ?? new()), cancellationToken)).Value;

    public async Task<int> DecryptAsync(IPeerKey oldKey, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(oldKey);
        var total = 0;
        while ((await AskAsync<Total>(new DecryptMessages(oldKey), cancellationToken)).Value is > 0 and var count)
            total += (int)count;
        return total;
    }

    public async Task WaitUntilSubscribedAsync(CancellationToken cancellationToken = default)
    {
        using MeshShutdown.CallScope scope = view.Ending.CreateScope(CallLimits.OpenEnded, cancellationToken);
        while (await AskAsync<ReceiptState>(new GetRegistration(), cancellationToken) is { Changed: { } changed })
            await AwaitChangeAsync(changed, scope.Token, cancellationToken);
    }

    public async Task<IReadOnlyList<string>> DeleteSubscriberAsync(
        string subscriber, string? topic = null, CancellationToken cancellationToken = default)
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

    private static string Required(string messageId) => messageId ?? throw new ArgumentNullException(nameof(messageId));

    private async Task<T> AskAsync<T>(IQueueCommand command, CancellationToken cancellationToken) =>
        await calls.PublishAsync<T>(new MeshProtocol.UseQueues(command), cancellationToken);
}
