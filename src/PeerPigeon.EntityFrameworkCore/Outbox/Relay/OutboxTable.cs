using System.Linq.Expressions;
using System.Numerics;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The relay's queries and updates. They see only the rows of one network.</summary>
internal sealed class OutboxTable(DbContext db, NetworkName network)
{
    public const int PageSize = 200;

    private const int RowsPerUpdate = 32;

    /// <summary>It lists the states, so that an index can skip the kept events.</summary>
    public static readonly Expression<Func<OutboxMessage, bool>> IsUnfinished = row => row.State == OutboxState.Pending
        || row.State == OutboxState.Enqueued || row.State == OutboxState.Failed || row.State == OutboxState.Retrying
        || row.State == OutboxState.Discarding || row.State == OutboxState.Scheduled;

    private readonly string _network = network.WireName;

    public DbContext Context => db;

    public Guid NetworkHash { get; } = Tables.Hash(network);

    public IQueryable<OutboxMessage> Rows => db.AllRows<OutboxMessage>().AsNoTracking().Where(row => row.Network == _network);

    /// <summary>All rows but the events that have deliveries.</summary>
    public IQueryable<OutboxMessage> Unselected => Rows.Where(row => row.IsSelected == null);

    /// <summary>Finds out in one query which of the others a step needs.</summary>
    /// <exception cref="InvalidOperationException">The database has lost its <see cref="DatabaseRow"/>.</exception>
    public async Task<RowKinds> ReadKindsAsync(DateTimeOffset now, CancellationToken cancel) =>
        await OutboxQueries.Of(db).ReadKindsAsync(db, _network, NetworkHash, now, cancel)
        ?? throw new InvalidOperationException("the table PeerPigeonOutboxDatabase is empty; the outbox fills it at its next attempt");

    public async Task<bool> HasPendingAsync(CancellationToken cancel) =>
        await OutboxQueries.Of(db).FindPendingAsync(db, _network, cancel) is not null;

    /// <summary>Makes enqueued rows pending again.</summary>
    /// <returns>Whether more may be left.</returns>
    public Task<bool> ResetSomeAsync(CancellationToken cancel) =>
        MakePendingAsync(Unselected.Where(row => row.State == OutboxState.Enqueued), cancel);

    /// <summary>Makes scheduled rows pending, those with the earliest time first.</summary>
    /// <inheritdoc cref="ResetSomeAsync" />
    public async Task<bool> ReleaseDueAsync(DateTimeOffset now, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> due = Rows.Where(row => row.State == OutboxState.Scheduled && row.CreatedAt <= now);
        List<long> first = await ByDueTime(due).Select(row => row.Sequence).Take(Pages.MaxRows).ToListAsync(cancel);
        return first.Count > 0 && await MakePendingAsync(due.Where(row => first.Contains(row.Sequence)), cancel);
    }

    /// <summary>Reads the first pending rows, until their payloads reach a size.</summary>
    /// <remarks>There is no cursor, because a transaction can commit after one that has later sequence numbers.</remarks>
    public async Task<List<OutboxMessage>> ReadPendingAsync(IReadOnlyCollection<RowQueue> skipped, long bytes, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> pending = Without(Unselected.Where(row => row.State == OutboxState.Pending), skipped);
        List<PendingRow> page = skipped.Count == 0
            ? await OutboxQueries.Of(db).ReadPending(db, _network).ToListAsync(cancel)
            : await InOrder(pending).Take(PageSize).Select(OutboxQueries.ToPendingRow).ToListAsync(cancel);
        if (page.Exists(IsScheduled))
            page = await SortScheduledAsync(page, pending, cancel);
        List<OutboxMessage> chosen = [];
        var isComplete = true;
        foreach (PendingRow found in page)
        {
            RequireOwn(found.Row.Network);
            found.Row.Payload = found.SmallPayload ?? [];
            isComplete &= found.SmallPayload is not null;
            chosen.Add(found.Row);
            bytes -= found.Length;
            if (bytes <= 0)
                break;
        }

        if (isComplete)
            return chosen;
        List<long> sequences = chosen.ConvertAll(row => row.Sequence);
        List<OutboxMessage> whole = await Rows.Where(row => row.State == OutboxState.Pending && sequences.Contains(row.Sequence)).ToListAsync(cancel);
        return [.. whole.OrderBy(row => sequences.IndexOf(row.Sequence))];
    }

    /// <summary>Reads a page of the rows that the application has retried or discarded.</summary>
    public Task<List<RowHead>> ReadRequestedAsync(string[] skippedAddressees, CancellationToken cancel) => ReadHeadsAsync(
        Rows.Where(row => (row.State == OutboxState.Retrying || row.State == OutboxState.Discarding) && !skippedAddressees.Contains(row.Addressee)),
        cancel);

    /// <summary>Reads a page of the rows whose outcome the mesh may know.</summary>
    public async Task<List<RowHead>> ReadSentAsync(long after, bool hasFailed, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> later = Unselected.Where(row => row.Sequence > after);
        List<RowHead> enqueued = await ReadHeadsAsync(later.Where(row => row.State == OutboxState.Enqueued), cancel);
        if (!hasFailed)
            return enqueued;
        List<RowHead> failed =
            await ReadHeadsAsync(later.Where(row => row.State == OutboxState.Failed && row.MessageId != null && row.Attempts == null), cancel);
        return [.. enqueued.Concat(failed).OrderBy(row => row.Sequence).Take(PageSize)];
    }

    /// <summary>Reads at most a page of rows.</summary>
    public Task<List<RowHead>> ReadAsync(Guid[] ids, CancellationToken cancel) => ReadHeadsAsync(Rows.Where(row => ids.Contains(row.Id)), cancel);

    /// <summary>Reads the enqueued rows of at most a page of messages.</summary>
    public async Task<List<RowHead>> ReadEnqueuedAsync(List<string> messageIds, CancellationToken cancel) => messageIds.Count == 0
        ? []
        : await ReadHeadsAsync(Unselected.Where(row => row.State == OutboxState.Enqueued && messageIds.Contains(row.MessageId!)), cancel);

    /// <summary>Fits a change to the columns.</summary>
    /// <exception cref="InvalidOperationException">The column of the message's id is too short.</exception>
    public RowChange Fit(RowChange change)
    {
        if (change.MessageId is { } id)
            OutboxColumns.RequireRoom<OutboxMessage>(db, nameof(OutboxMessage.MessageId), id);
        return change.Error is { } error ? change with { Error = OutboxColumns.FitError<OutboxMessage>(db, error) } : change;
    }

    /// <summary>Applies changes in one transaction. None of them overwrites a retry or a discard that came after its row was read.</summary>
    public async Task UpdateAsync(IReadOnlyCollection<RowChange> changes, CancellationToken cancel)
    {
        RowChange[][] statements =
        [
            .. changes.GroupBy(change => (Before: change.Row.State, change.State, change.Error, change.Failure))
                .SelectMany(group => group.Chunk(RowsPerUpdate)),
        ];
        if (statements.Length == 1)
            await db.Database.CreateExecutionStrategy().ExecuteAsync(token => UpdateAlikeAsync(statements[0], token), cancel);
        else if (statements.Length > 1)
            await db.InTransactionAsync(token => UpdateEachAsync(statements, token), cancel);
    }

    /// <summary>Notifies the former senders of rows that are about to be retried or deleted.</summary>
    public Task RecordWithdrawalAsync(List<Guid> deleted, DateTimeOffset now, CancellationToken cancel) =>
        Withdrawals.RecordAsync(db, NetworkHash, deleted, now, cancel);

    /// <inheritdoc cref="CallerKeys.FreeAsync" />
    public Task FreeKeysAsync(List<Guid> ids, CancellationToken cancel) => CallerKeys.FreeAsync(db, ids, cancel);

    /// <summary>Deletes rows by their ids, because a restored database reuses sequence numbers.</summary>
    public Task DeleteAsync(List<Guid> ids, CancellationToken cancel) =>
        ids.Count == 0 ? Task.CompletedTask : db.DeleteAsync(db.AllRows<OutboxMessage>().Where(row => ids.Contains(row.Id)), cancel);

    private static bool IsScheduled(PendingRow found) => found.Row.DueAt is not null;

    private static IQueryable<OutboxMessage> Without(IQueryable<OutboxMessage> rows, IReadOnlyCollection<RowQueue> skipped)
    {
        string[] addressees = [.. skipped.Where(queue => queue.Topic is null).Select(queue => queue.Addressee)];
        rows = rows.Where(row => !addressees.Contains(row.Addressee));
        foreach (IGrouping<string, RowQueue> queues in skipped.Where(queue => queue.Topic is not null).GroupBy(queue => queue.Addressee))
        {
            string addressee = queues.Key;
            string[] topics = [.. queues.Select(queue => queue.Topic!)];
            rows = rows.Where(row => row.Addressee != addressee || !topics.Contains(row.Topic));
        }

        return rows;
    }

    /// <inheritdoc cref="OutboxQueries.ReadKindsAsync" path="/remarks" />
    private static IQueryable<OutboxMessage> InOrder(IQueryable<OutboxMessage> rows) =>
        rows.OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence);

    private static IQueryable<OutboxMessage> ByDueTime(IQueryable<OutboxMessage> rows) =>
        rows.OrderBy(row => row.CreatedAt).ThenBy(row => row.Sequence);

    private static Task<bool> MakePendingAsync(IQueryable<OutboxMessage> rows, CancellationToken cancel) => rows.ChangePageAsync(
        row => row.Sequence, row => row.Sequence,
        page => page.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, OutboxState.Pending).SetProperty(row => row.Error, (string?)null), cancel),
        cancel);

    /// <summary>Gives the places of a page's scheduled rows to those that were due first. These are read again with their content.</summary>
    private static async Task<List<PendingRow>> SortScheduledAsync(List<PendingRow> page, IQueryable<OutboxMessage> pending, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> scheduled = pending.Where(row => row.DueAt != null);
        Queue<PendingRow> earliest = new(await ByDueTime(scheduled).Take(page.Count(IsScheduled))
            .Select(row => new PendingRow(new OutboxMessage { Sequence = row.Sequence, Network = row.Network }, row.Payload.Length, null))
            .ToListAsync(cancel));

        List<PendingRow> sorted = [];
        foreach (PendingRow found in page)
        {
            if (!IsScheduled(found))
                sorted.Add(found);
            else if (earliest.Count > 0)
                sorted.Add(earliest.Dequeue());
        }

        return sorted;
    }

    // The names of networks are case-sensitive, but the default collations of MySQL and SQL Server are not.
    private void RequireOwn(string rowNetwork)
    {
        if (rowNetwork == _network)
            return;
        throw new InvalidOperationException(
            $"the database takes the network '{rowNetwork}' for '{_network}', and would mix their messages; give the column Network of "
            + "PeerPigeonOutbox and PeerPigeonOutboxLease a binary collation");
    }

    private async Task UpdateEachAsync(RowChange[][] statements, CancellationToken cancel)
    {
        foreach (RowChange[] alike in statements)
            await UpdateAlikeAsync(alike, cancel);
    }

    /// <summary>Applies changes that differ only in their rows and message ids, in one statement.</summary>
    private Task<int> UpdateAlikeAsync(RowChange[] changes, CancellationToken cancel)
    {
        Guid[] ids = Array.ConvertAll(changes, change => change.Row.Id);
        OutboxState before = changes[0].Row.State;
        OutboxState state = changes[0].State;
        int? attempts = changes[0].Failure?.Attempts;
        bool? isRejected = changes[0].Failure is { IsRejected: true } ? true : null;
        return db.AllRows<OutboxMessage>().Where(row => ids.Contains(row.Id)).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, row => row.State == before ? state : row.State)
                .SetProperty(row => row.MessageId, MessageIdOf(changes)).SetProperty(row => row.Error, changes[0].Error)
                .SetProperty(row => row.Attempts, attempts).SetProperty(row => row.IsRejected, isRejected),
            cancel);
    }

    /// <summary>Builds <c>CASE WHEN Id = @a THEN @b … END</c>. EF Core compiles each length once, so it is padded to a power of two.</summary>
    private static Expression<Func<OutboxMessage, string?>> MessageIdOf(RowChange[] changes)
    {
        ParameterExpression row = Expression.Parameter(typeof(OutboxMessage));
        Expression id = Expression.Property(row, nameof(OutboxMessage.Id));
        Expression result = Expression.Property(row, nameof(OutboxMessage.MessageId));
        for (var i = 0; i < BitOperations.RoundUpToPowerOf2((uint)changes.Length); i++)
        {
            RowChange change = changes[i % changes.Length];
            result = Expression.Condition(Expression.Equal(id, ParameterOf(change.Row.Id)), ParameterOf(change.MessageId), result);
        }

        return Expression.Lambda<Func<OutboxMessage, string?>>(result, row);
    }

    // EF Core makes an SQL parameter of a captured variable, but would inline a constant.
    private static Expression ParameterOf<T>(T value) => ((Expression<Func<T>>)(() => value)).Body;

    private static Task<List<RowHead>> ReadHeadsAsync(IQueryable<OutboxMessage> rows, CancellationToken cancel) => InOrder(rows)
        .Take(PageSize)
        .Select(row => new RowHead(row.Sequence, row.Id, row.Addressee, row.Topic, row.State, row.Retries, row.MessageId, row.Error))
        .ToListAsync(cancel);
}
