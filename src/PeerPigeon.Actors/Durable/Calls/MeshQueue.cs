using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Durable;

/// <summary>Shows the peer's own queue and the rows of its outboxes as one <see cref="IMeshQueue"/>.</summary>
internal sealed class MeshQueue(QueueCalls own, QueueView view) : IMeshQueue
{
    private ImmutableArray<IOutboxQueue> Outboxes => view.Host.Outboxes;

    public async Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery? query = null, CancellationToken cancellationToken = default)
    {
        query ??= new();
        if (OwnerOf(query.ParentId) is { } parent)
            return await parent.ListAsync(query, cancellationToken);

        // The rows follow the queue's messages, so the id of a row means that all of those have been listed.
        IOutboxQueue? begun = OwnerOf(query.After);
        List<QueuedMessage> found = begun is null
            ? await ListOwnAsync(query, cancellationToken).Take(query.Limit).ToListAsync(cancellationToken)
            : [];
        if (query is not { From: null, ParentId: null })
            return found;
        foreach (IOutboxQueue outbox in Outboxes.SkipWhile(outbox => begun is not null && outbox != begun).TakeWhile(_ => found.Count < query.Limit))
        {
            QueueQuery rest = query with { After = outbox == begun ? query.After : null, Limit = query.Limit - found.Count };
            found.AddRange(await outbox.ListAsync(rest, cancellationToken));
        }

        return found;
    }

    public Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancellationToken = default) =>
        CallOwnerAsync(messageId, own.GetAsync, static (outbox, id, cancel) => outbox.GetAsync(id, cancel), cancellationToken);

    public Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancellationToken = default) =>
        CallOwnerAsync(messageId, own.GetContentAsync, static (outbox, id, cancel) => outbox.GetContentAsync(id, cancel), cancellationToken);

    public async Task<QueueUsage> GetUsageAsync(CancellationToken cancellationToken = default)
    {
        QueueUsage usage = await own.GetUsageAsync(cancellationToken);
        foreach (IOutboxQueue outbox in Outboxes)
            usage = await outbox.AddUsageAsync(usage, cancellationToken);
        return usage;
    }

    public Task<QueueState> CancelAsync(string messageId, CancellationToken cancellationToken = default) =>
        CallOwnerAsync(messageId, own.CancelAsync, static (outbox, id, cancel) => outbox.CancelAsync(id, cancel), cancellationToken);

    public Task RejectAsync(string messageId, CancellationToken cancellationToken = default) => own.RejectAsync(messageId, cancellationToken);

    public Task RetryAsync(string messageId, CancellationToken cancellationToken = default) => CallOwnerAsync(
        messageId, (id, cancel) => DoneAsync(own.RetryAsync(id, expiresIn: null, cancel)),
        static (outbox, id, cancel) => DoneAsync(outbox.RetryAsync(id, cancel)), cancellationToken);

    public async Task<int> RetryAllAsync(FailedQuery? query = null, TimeSpan? expiresIn = null, CancellationToken cancellationToken = default)
    {
        query ??= new();
        int count = query.HasTimes
            ? await ChangeEachAsync(query, id => own.RetryAsync(id, expiresIn, cancellationToken), cancellationToken)
            : await own.RetryAllAsync(query, expiresIn, cancellationToken);
        foreach (IOutboxQueue outbox in query.From is null ? Outboxes : [])
            count += await outbox.RetryAllAsync(query, cancellationToken);
        return count;
    }

    public Task PurgeAsync(string messageId, CancellationToken cancellationToken = default) => CallOwnerAsync(
        messageId, (id, cancel) => DoneAsync(own.PurgeAsync(id, cancel)), static (outbox, id, cancel) => DoneAsync(outbox.PurgeAsync(id, cancel)),
        cancellationToken);

    public Task<int> PurgeAllAsync(To? to = null, CancellationToken cancellationToken = default) =>
        PurgeFailedAsync(new FailedQuery { To = to, State = QueueState.Dead }, cancellationToken);

    public async Task<int> PurgeFailedAsync(FailedQuery? query = null, CancellationToken cancellationToken = default)
    {
        query ??= new();
        int count = query.HasTimes
            ? await ChangeEachAsync(query, id => own.PurgeAsync(id, cancellationToken), cancellationToken)
            : await own.PurgeFailedAsync(query, cancellationToken);
        foreach (IOutboxQueue outbox in query.From is null ? Outboxes : [])
            count += await outbox.PurgeAllAsync(query, cancellationToken);
        return count;
    }

    public Task<int> DecryptAsync(IPeerKey oldKey, CancellationToken cancellationToken = default) => own.DecryptAsync(oldKey, cancellationToken);

    public Task WaitUntilSubscribedAsync(CancellationToken cancellationToken = default) => own.WaitUntilSubscribedAsync(cancellationToken);

    public Task<IReadOnlyList<string>> DeleteSubscriberAsync(
        string subscriber, string? topic = null, CancellationToken cancellationToken = default) =>
        own.DeleteSubscriberAsync(subscriber, topic, cancellationToken);

    public async Task ReplayAsync(string subscriber, DateTimeOffset since, bool bookAgain = false, CancellationToken cancellationToken = default)
    {
        string name = NameOf(subscriber);
        IOutboxQueue[] keeping = [.. Outboxes.Where(outbox => outbox.KeepsEvents)];
        if (keeping.Length == 0)
        {
            throw new MeshException(
                MeshErrors.Conflict, "this peer keeps no handled events; replay at the publisher, whose outbox needs MeshOutboxOptions.KeepEvents");
        }

        foreach (IOutboxQueue outbox in keeping)
            await outbox.ReplayAsync(name, since, bookAgain, cancellationToken);
    }

    public async Task<bool> CancelReplayAsync(string subscriber, CancellationToken cancellationToken = default)
    {
        string name = NameOf(subscriber);
        var wasRunning = false;
        foreach (IOutboxQueue outbox in Outboxes)
            wasRunning |= await outbox.CancelReplayAsync(name, cancellationToken);
        return wasRunning;
    }

    private static string NameOf(string subscriber) =>
        To.Subscriber(subscriber ?? throw new ArgumentNullException(nameof(subscriber))).SubscriberName!;

    private static async Task<bool> DoneAsync(Task call)
    {
        await call;
        return true;
    }

    private IOutboxQueue? OwnerOf(string? messageId) => messageId is null ? null : Outboxes.FirstOrDefault(outbox => outbox.Owns(messageId));

    // The queue forgets the copy of a row that has failed, so its id may still stand for the row.
    private async Task<T> CallOwnerAsync<T>(
        string messageId, Func<string, CancellationToken, Task<T>> callQueue, Func<IOutboxQueue, string, CancellationToken, Task<T>> callOutbox,
        CancellationToken cancel)
    {
        if (OwnerOf(messageId) is { } owner)
            return await callOutbox(owner, messageId, cancel);
        try
        {
            return await callQueue(messageId, cancel);
        }
        catch (MeshException error) when (error.Code is MeshErrors.NotFound or MeshErrors.Conflict)
        {
            foreach (IOutboxQueue outbox in Outboxes)
            {
                if (await outbox.FindIdAsync(messageId, cancel) is { } id)
                    return await callOutbox(outbox, id, cancel);
            }

            throw;
        }
    }

    private async IAsyncEnumerable<QueuedMessage> ListOwnAsync(QueueQuery query, [EnumeratorCancellation] CancellationToken cancel)
    {
        IReadOnlyList<QueuedMessage> page;
        do
        {
            page = await own.ListAsync(query, cancel);
            foreach (QueuedMessage message in page.Where(message => query.IncludesTime(message.EnqueuedAt)))
            {
                if (!Outboxes.Any(outbox => outbox.Lists(message)))
                    yield return message;
            }

            query = query with { After = page.Count == 0 ? null : page[^1].MessageId };
        }
        while (page.Count == query.Limit);
    }

    private async Task<int> ChangeEachAsync(FailedQuery query, Func<string, Task> change, CancellationToken cancel)
    {
        string[] ids = await ListOwnAsync(query.ToListQuery(), cancel).Where(query.Selects).Select(message => message.MessageId).ToArrayAsync(cancel);
        foreach (string id in ids)
            await change(id);
        return ids.Length;
    }
}
