using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Managed;

/// <summary>The durable messages of another member, as far as an admin may see and change them.</summary>
internal sealed class RemoteQueue(RemoteCalls calls, To member) : IMeshQueue
{
    public async Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery? query = null, CancellationToken cancellationToken = default)
    {
        query ??= new();
        RefuseTimes(query.HasTimes);
        List<QueuedMessage> all = [];
        IReadOnlyList<QueuedMessage> page;
        do
        {
            QueueQuery next = query with { After = all.LastOrDefault()?.MessageId ?? query.After, Limit = query.Limit - all.Count };
            all.AddRange(
                page = (await RunAsync(new RemoteRequest(RemoteRequest.List) { Query = next }, cancellationToken)).Messages ?? throw Incomplete());
        }
        while (page.Count == AdministrationHandler.PageSize && all.Count < query.Limit);

        return all;
    }

    public async Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancellationToken = default) =>
        (await RunAsync(new RemoteRequest(RemoteRequest.Get) { MessageId = messageId }, cancellationToken)).Messages is [var only]
            ? only
            : throw Incomplete();

    public async Task<QueueUsage> GetUsageAsync(CancellationToken cancellationToken = default) =>
        (await RunAsync(new RemoteRequest(RemoteRequest.Usage), cancellationToken)).Usage ?? throw Incomplete();

    public async Task<QueueState> CancelAsync(string messageId, CancellationToken cancellationToken = default) =>
        (await RunAsync(new RemoteRequest(RemoteRequest.Cancel) { MessageId = messageId }, cancellationToken)).State ?? throw Incomplete();

    public Task RetryAsync(string messageId, CancellationToken cancellationToken = default) =>
        RunAsync(new RemoteRequest(RemoteRequest.Retry) { MessageId = messageId }, cancellationToken);

    public async Task<int> RetryAllAsync(FailedQuery? query = null, TimeSpan? expiresIn = null, CancellationToken cancellationToken = default)
    {
        RefuseTimes(query is { HasTimes: true });
        RemoteRequest request = new(RemoteRequest.RetryAll) { Failed = query, ExpiresIn = expiresIn };
        return (await RunAsync(request, cancellationToken)).Count ?? throw Incomplete();
    }

    public Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancellationToken = default) => Refuse<QueuedContent>("read");

    public Task PurgeAsync(string messageId, CancellationToken cancellationToken = default) => Refuse<int>("purged");

    public Task<int> PurgeAllAsync(To? to = null, CancellationToken cancellationToken = default) => Refuse<int>("purged");

    public Task<int> PurgeFailedAsync(FailedQuery? query = null, CancellationToken cancellationToken = default) => Refuse<int>("purged");

    public Task RejectAsync(string messageId, CancellationToken cancellationToken = default) => Refuse<int>("rejected");

    public Task<int> DecryptAsync(IPeerKey oldKey, CancellationToken cancellationToken = default) => Refuse<int>("decrypted");

    // Nothing is lost by refusing: an admin may delete at its own peer, which signs the deletion, and every member follows.
    public Task<IReadOnlyList<string>> DeleteSubscriberAsync(
        string subscriber, string? topic = null, CancellationToken cancellationToken = default) =>
        Task.FromException<IReadOnlyList<string>>(new MeshException(
            MeshErrors.Forbidden, $"a subscriber is deleted for all members at once, not only at the {member}; use this peer's own Queue"));

    public Task WaitUntilSubscribedAsync(CancellationToken cancellationToken = default) => Task.FromException(new MeshException(
        MeshErrors.Forbidden, $"only a replica can wait for its registrations; run this at the {member}, or list them with GetUsageAsync"));

    public Task ReplayAsync(string subscriber, DateTimeOffset since, bool bookAgain = false, CancellationToken cancellationToken = default) =>
        Refuse<int>("replayed");

    public Task<bool> CancelReplayAsync(string subscriber, CancellationToken cancellationToken = default) => Refuse<bool>("replayed");

    // A member of version 0.7.0 would ignore them, and select more than was asked for.
    private void RefuseTimes(bool hasTimes)
    {
        if (hasTimes)
            throw new MeshException(MeshErrors.Forbidden, $"the messages of another member cannot be selected by time; run this at the {member}");
    }

    private Task<RemoteReply> RunAsync(RemoteRequest request, CancellationToken cancellationToken) =>
        calls.RunAsync(member, request, cancellationToken);

    private MeshException Incomplete() => new(MeshErrors.BadContent, $"the answer of the {member} is incomplete; upgrade this peer");

    private Task<T> Refuse<T>(string done) => Task.FromException<T>(new MeshException(
        MeshErrors.Forbidden, $"the messages of another member can be listed, retried and cancelled, but not {done}; run this at the {member}"));
}
