using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Serves the rows of one sender to the mesh's queue. A change is a request in the table, so it works at every replica.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class TableQueue(OutboxSender sender, OutboxEnvironment environment) : IOutboxQueue
{
    private readonly string _prefix = RowId.PrefixOf(environment.ContextType);

    // Calls that are made together keep their order, and leave the pool's connections to the application.
    private readonly SemaphoreSlim _turn = new(1);

    public bool KeepsEvents => environment.Options.KeepEvents is not null;

    public bool Owns(string messageId) => RowId.Parse(messageId, _prefix) is not null;

    public bool Lists(QueuedMessage copy) =>
        copy is { HasContent: true, ParentId: { } whole } && sender.Relay?.Events.HasCopy(whole) == true;

    public Task<string?> FindIdAsync(string otherId, CancellationToken cancel) => UseAsync(
        async (list, _) =>
        {
            IQueryable<OutboxMessage> rows = Guid.TryParse(otherId, out Guid id) || OutboxKey.TryParse(otherId, out id)
                ? list.Rows.Where(row => row.Id == id)
                : list.Rows.Where(OutboxTable.IsUnfinished).Where(row => row.IsSelected == null && row.MessageId == otherId);
            var found = await rows.OrderBy(row => row.Sequence).Select(row => new { row.Sequence, row.Id }).FirstOrDefaultAsync(cancel);
            return found is null ? null : RowId.Of(found.Sequence, found.Id).Format(_prefix);
        },
        cancel);

    public Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery query, CancellationToken cancel) => UseAsync<IReadOnlyList<QueuedMessage>>(
        async (list, _) =>
        {
            RowId? after = query.After is null ? null : RowId.Parse(query.After, _prefix);
            IAsyncEnumerable<ListedRow> rows = query.ParentId is null
                ? list.ListAsync(query, after, onlyFailed: false, cancel)
                : (await RequireAsync(list, query.ParentId, cancel)).Parts
                    .Where(part => part.Id.IsAfter(after) && part.State == (query.State ?? part.State)).ToAsyncEnumerable();
            return await rows.Take(query.Limit).Select(row => row.Describe(_prefix)).ToListAsync(cancel);
        },
        cancel);

    public Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancel) =>
        UseAsync(async (list, _) => (await RequireAsync(list, messageId, cancel)).Describe(_prefix), cancel);

    public Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancel) => UseAsync(
        async (list, _) =>
        {
            Guid id = (await RequireAsync(list, messageId, cancel)).Row.Id;
            var stored = await list.Rows.Where(row => row.Id == id).Select(row => new { row.Payload, row.Options }).SingleOrDefaultAsync(cancel)
                ?? throw NotFound(messageId);
            return new QueuedContent(stored.Payload, sender.View.Serializer)
            {
                Headers = HeadersOf(stored.Options), DeduplicationKey = OutboxKey.Of(id),
            };
        },
        cancel);

    public async Task WaitAsync(string messageId, CancellationToken cancel)
    {
        QueuedMessage message;
        while ((message = await GetAsync(messageId, cancel)).State == QueueState.Waiting)
            await Task.Delay(environment.Options.PollInterval, environment.Time, cancel);
        string? code = message.State switch
        {
            QueueState.Handled => null,
            QueueState.Cancelled => MeshErrors.Cancelled,
            QueueState.Rejected => MeshErrors.Rejected,
            _ => MeshErrors.Dead,
        };
        if (code is not null)
            throw new MeshException(code, $"the outbox message {messageId} was not handled: {message.Reason ?? "it was discarded"}");
    }

    public Task<QueueUsage> AddUsageAsync(QueueUsage usage, CancellationToken cancel) =>
        UseAsync((_, table) => new TableUsage(sender, table, environment.Time.GetUtcNow()).AddToAsync(usage, cancel), cancel);

    public Task<QueueState> CancelAsync(string messageId, CancellationToken cancel) => ChangeAsync(
        async (list, table) =>
        {
            ListedRow row = await RequireAsync(list, messageId, cancel);
            if (row.State != QueueState.Waiting)
                return row.State;
            return await DiscardAsync(list, table, [row], cancel) > 0 ? QueueState.Cancelled : throw NotFound(messageId);
        },
        cancel);

    public Task RetryAsync(string messageId, CancellationToken cancel) => ChangeAsync(
        async (list, table) => await RetryAsync(list, table, [await RequireAsync(list, messageId, cancel)], cancel) is > 0 and var count
            ? count
            : throw HasNotFailed(messageId),
        cancel);

    public Task<int> RetryAllAsync(FailedQuery query, CancellationToken cancel) => ChangeAllAsync(query, RetryAsync, cancel);

    // A kept event can be purged too, so that an operator can erase its content.
    public Task PurgeAsync(string messageId, CancellationToken cancel) => ChangeAsync(
        async (list, table) => await RequireAsync(list, messageId, cancel) is ({ HasFailed: true } or { State: QueueState.Handled }) and var row
            ? await DiscardAsync(list, table, [row], cancel)
            : throw HasNotFailed(messageId),
        cancel);

    public Task<int> PurgeAllAsync(FailedQuery query, CancellationToken cancel) => ChangeAllAsync(query, DiscardAsync, cancel);

    public Task ReplayAsync(string subscriber, DateTimeOffset since, bool bookAgain, CancellationToken cancel) => ChangeAsync(
        async (_, table) =>
        {
            OutboxColumns.RequireRoom<ReplayRow>(table.Context, nameof(ReplayRow.Subscriber), subscriber);
            ReplayRow replay = new()
            {
                Network = table.NetworkHash, Lane = DeliveryRow.LaneOf(subscriber), Id = Guid.NewGuid(), Subscriber = subscriber, Since = since,
                BooksAgain = bookAgain,
            };
            return await table.Context.TryInsertAsync(replay, ReplayOf(table, subscriber), cancel)
                ? true
                : throw new MeshException(
                    MeshErrors.Conflict, $"the subscriber '{subscriber}' has a replay that has not ended; wait for it, or cancel it first");
        },
        cancel);

    public Task<bool> CancelReplayAsync(string subscriber, CancellationToken cancel) => ChangeAsync(
        async (_, table) => await ReplayOf(table, subscriber).ExecuteUpdateAsync(set => set.SetProperty(row => row.IsCancelled, true), cancel) > 0,
        cancel);

    private static IQueryable<ReplayRow> ReplayOf(OutboxTable table, string subscriber)
    {
        Guid lane = DeliveryRow.LaneOf(subscriber);
        return table.Context.AllRows<ReplayRow>().Where(row => row.Network == table.NetworkHash && row.Lane == lane);
    }

    private static IReadOnlyDictionary<string, string> HeadersOf(string options)
    {
        try
        {
            return StoredOptions.Parse(options).Headers ?? MessageHeaders.None;
        }
        catch (JsonException error)
        {
            throw new MeshException(MeshErrors.BadContent, $"the options of the row are damaged: {error.Message}");
        }
    }

    private static MeshException NotFound(string messageId) =>
        new(MeshErrors.NotFound, $"the outbox has no message {Labels.Quote(messageId)}; it has been handled or discarded, or is in another room");

    private static MeshException HasNotFailed(string messageId) =>
        new(MeshErrors.Conflict, $"the outbox message {messageId} has not failed; cancel it if it should not be sent");

    private static async Task<int> RetryAsync(RowList list, OutboxTable table, ListedRow[] failed, CancellationToken cancel)
    {
        Guid[] ids = [.. failed.Where(row => row.Part is null).Select(row => row.Row.Id)];
        int rows = ids.Length == 0
            ? 0
            : await RowRequests.RetryAsync(table.Context, list.Rows.Where(row => ids.Contains(row.Id)), renewedAt: null, payload: null, cancel);
        return rows + await RequestAsync(table, failed.Where(row => row.HasFailed), DeliveryState.Retrying, cancel);
    }

    private static async Task<int> DiscardAsync(RowList list, OutboxTable table, ListedRow[] listed, CancellationToken cancel)
    {
        // A row that has been retried since it was read is no longer meant.
        var count = 0;
        IEnumerable<ListedRow> whole = listed.Where(row => row.Part is null);
        foreach (IGrouping<bool, Guid> rows in whole.GroupBy(row => row.Row.State == OutboxState.Failed, row => row.Row.Id))
        {
            IQueryable<OutboxMessage> meant = rows.Key ? list.Rows.Where(row => row.State == OutboxState.Failed) : list.Rows;
            count += await RowRequests.DiscardAsync(table.Context, meant, [.. rows], cancel);
        }

        return count + await RequestAsync(table, listed, DeliveryState.Discarding, cancel);
    }

    /// <summary>Turns the parts among some listed rows into requests, unless they have changed since they were read.</summary>
    private static async Task<int> RequestAsync(OutboxTable table, IEnumerable<ListedRow> listed, DeliveryState request, CancellationToken cancel)
    {
        var count = 0;
        IEnumerable<DeliveryRow> parts = listed.Select(row => row.Part).OfType<DeliveryRow>();
        foreach (IGrouping<(Guid Lane, DeliveryState State), Guid> alike in parts.GroupBy(part => (part.Lane, part.State), part => part.RowId))
        {
            (Guid lane, DeliveryState state) = alike.Key;
            Guid[] ids = [.. alike];
            count += await table.Context.AllRows<DeliveryRow>().Where(part => part.Lane == lane && part.State == state && ids.Contains(part.RowId))
                .ExecuteUpdateAsync(set => set.SetProperty(part => part.State, request), cancel);
        }

        return count;
    }

    private async Task<ListedRow> RequireAsync(RowList list, string messageId, CancellationToken cancel) =>
        await list.FindAsync(RowId.Parse(messageId, _prefix)!, cancel) ?? throw NotFound(messageId);

    private Task<int> ChangeAllAsync(
        FailedQuery query, Func<RowList, OutboxTable, ListedRow[], CancellationToken, Task<int>> change, CancellationToken cancel) => ChangeAsync(
        async (list, table) =>
        {
            var count = 0;
            IAsyncEnumerable<ListedRow> failed = list.ListAsync(query.ToListQuery(), after: null, onlyFailed: true, cancel)
                .Where(row => query.Selects(row.Describe(_prefix)));
            await foreach (ListedRow[] page in failed.Chunk(OutboxTable.PageSize))
                count += await change(list, table, page, cancel);
            return count;
        },
        cancel);

    private async Task<T> ChangeAsync<T>(Func<RowList, OutboxTable, Task<T>> change, CancellationToken cancel)
    {
        try
        {
            return await UseAsync(change, cancel);
        }
        finally
        {
            sender.Wake();
        }
    }

    private async Task<T> UseAsync<T>(Func<RowList, OutboxTable, Task<T>> use, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            await using AsyncServiceScope scope = sender.Owner.CreateScope();
            OutboxTable table = new(environment.ContextOf(scope.ServiceProvider), sender.Home);
            sender.PrepareTables(table.Context);
            return await use(new RowList(sender, table), table);
        }
        catch (Exception error) when (error is not (MeshException or OperationCanceledException))
        {
            throw new MeshException(
                MeshErrors.Busy, $"the outbox cannot use its database: {error.GetBaseException().Message}; repeat the call when that works");
        }
        finally
        {
            _turn.Release();
        }
    }
}
