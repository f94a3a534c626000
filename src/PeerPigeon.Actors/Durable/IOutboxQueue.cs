namespace PeerPigeon.Actors.Durable;

/// <summary>The rows of an application's outbox, as <see cref="IMeshQueue"/> shows and changes them. It is thread-safe.</summary>
/// <remarks>A database that fails is a <see cref="MeshErrors.Busy"/>.</remarks>
internal interface IOutboxQueue
{
    /// <summary>Whether <see cref="ReplayAsync"/> has any events to send.</summary>
    bool KeepsEvents { get; }

    /// <summary>Whether an id has the form that this outbox gives to its rows.</summary>
    bool Owns(string messageId);

    /// <summary>Whether a message of the peer's queue is a copy that this outbox lists itself.</summary>
    bool Lists(QueuedMessage copy);

    /// <summary>Finds the own id of a row by the result of <c>Add</c>, or by the id of its former copy; null if there is no such row.</summary>
    Task<string?> FindIdAsync(string otherId, CancellationToken cancel);

    /// <summary>Lists the rows for which the peer's queue has no message.</summary>
    Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery query, CancellationToken cancel);

    Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancel);

    Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancel);

    /// <summary>Waits until a row has been handled, and throws if it fails or its outcome is unknown.</summary>
    Task WaitAsync(string messageId, CancellationToken cancel);

    /// <summary>Adds the rows for which the peer's queue has no message.</summary>
    Task<QueueUsage> AddUsageAsync(QueueUsage usage, CancellationToken cancel);

    Task<QueueState> CancelAsync(string messageId, CancellationToken cancel);

    Task RetryAsync(string messageId, CancellationToken cancel);

    Task<int> RetryAllAsync(FailedQuery query, CancellationToken cancel);

    Task PurgeAsync(string messageId, CancellationToken cancel);

    Task<int> PurgeAllAsync(FailedQuery query, CancellationToken cancel);

    Task ReplayAsync(string subscriber, DateTimeOffset since, bool bookAgain, CancellationToken cancel);

    Task<bool> CancelReplayAsync(string subscriber, CancellationToken cancel);
}
