using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Implements <see cref="IMeshQueue"/> with calls to the storage actor.</summary>
internal sealed class QueueCalls(MeshCalls calls) : IMeshQueue
{
    public async Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery? query = null, CancellationToken cancellationToken = default) =>
        await AskAsync<QueuedMessage[]>(new ListQueue(query ?? new()), cancellationToken);

    public Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<QueuedMessage>(new GetMessage(Required(messageId)), cancellationToken);

    public Task<QueueUsage> GetUsageAsync(CancellationToken cancellationToken = default) =>
        AskAsync<QueueUsage>(new GetQueueUsage(), cancellationToken);

    public Task<QueueState> CancelAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<QueueState>(new CancelMessage(Required(messageId)), cancellationToken);

    public Task RetryAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<Done>(new RetryMessage(Required(messageId)), cancellationToken);

    public Task PurgeAsync(string messageId, CancellationToken cancellationToken = default) =>
        AskAsync<Total>(new PurgeMessages(Required(messageId), To: null), cancellationToken);

    public async Task<int> PurgeAllAsync(To? to = null, CancellationToken cancellationToken = default) =>
        (int)(await AskAsync<Total>(new PurgeMessages(MessageId: null, to), cancellationToken)).Value;

    private static string Required(string messageId) => messageId ?? throw new ArgumentNullException(nameof(messageId));

    private async Task<T> AskAsync<T>(IQueueCommand command, CancellationToken cancellationToken) =>
        await calls.PublishAsync<T>(new MeshProtocol.UseStorage(command), cancellationToken);
}
