using System.Linq.Expressions;
using System.Numerics;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The relay's queries and updates. They see only the rows of one network.</summary>
internal sealed class OutboxTable(DbContext db, NetworkName network)
{
    public const int PageSize = 200;

    private const int RowsPerUpdate = 32;

    private readonly string _network = network.WireName;

    public DbContext Context => db;

    public IQueryable<OutboxMessage> Rows => db.AllRows<OutboxMessage>().AsNoTracking().Where(row => row.Network == _network);

    /// <summary>The text by which <see cref="ReadPendingAsync"/> skips one topic of an addressee.</summary>
    public static string TopicOf(string addressee, string topic) => $"{addressee} {topic}";

    /// <summary>Finds out in one query which of the others a step needs.</summary>
    /// <returns>Null if the network has no rows.</returns>
    public Task<RowKinds?> ReadKindsAsync(CancellationToken cancel) => OutboxQueries.Of(db).ReadKindsAsync(db, _network, cancel);

    /// <summary>Makes enqueued rows pending again.</summary>
    /// <returns>Whether more may be left.</returns>
    public Task<bool> ResetSomeAsync(CancellationToken cancel) => MakePendingAsync(Rows.Where(row => row.State == OutboxState.Enqueued), cancel);

    /// <summary>Makes scheduled rows pending, those with the earliest time first.</summary>
    /// <inheritdoc cref="ResetSomeAsync" />
    public async Task<bool> ReleaseDueAsync(DateTimeOffset now, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> due = Rows.Where(row => row.State == OutboxState.Scheduled && row.CreatedAt <= now);
        List<long> first = await ByDueTime(due).Select(row => row.Sequence).Take(Pages.MaxRows).ToListAsync(cancel);
        return first.Count > 0 && await MakePendingAsync(due.Where(row => first.Contains(row.Sequence)), cancel);
    }

    /// <summary>Makes the rows pending again that a relay of version 0.6.0 has failed, because they are events or have an ordering key.</summary>
    /// <inheritdoc cref="ResetSomeAsync" />
    public async Task<bool> ResumeUnreadAsync(CancellationToken cancel)
    {
        IQueryable<OutboxMessage> failed = Rows.Where(row => row.State == OutboxState.Failed);
        IQueryable<OutboxMessage> keyed = failed.WithOptionsSuffix(StoredOptions.KeyedSuffix).WithErrorPrefix(nameof(JsonException));
        IQueryable<OutboxMessage> events =
            failed.Where(row => row.Addressee == StoredAddressee.Subscribers).WithErrorPrefix(StoredAddressee.UnknownToV060);
        return await MakePendingAsync(keyed, cancel) || await MakePendingAsync(events, cancel);
    }

    /// <summary>Reads the first pending rows, until their payloads reach a size.</summary>
    /// <remarks>There is no cursor, because a transaction can commit after one that has later sequence numbers.</remarks>
    public async Task<List<OutboxMessage>> ReadPendingAsync(string[] skippedAddressees, string[] skippedTopics, long bytes, CancellationToken cancel)
    {
        List<PendingRow> page = await OutboxQueries.Of(db).ReadPending(db, _network, skippedAddressees, skippedTopics).ToListAsync(cancel);
        if (page.Exists(IsScheduled))
            page = await SortScheduledAsync(page, skippedAddressees, skippedTopics, cancel);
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

    /// <summary>Reads a page of the rows whose message the mesh should know.</summary>
    public Task<List<RowHead>> ReadSentAsync(long after, CancellationToken cancel) => ReadHeadsAsync(
        Rows.Where(row => row.Sequence > after && (row.State == OutboxState.Enqueued || (row.State == OutboxState.Failed && row.MessageId != null))),
        cancel);

    /// <summary>Reads the enqueued rows of at most a page of messages.</summary>
    public async Task<List<RowHead>> ReadEnqueuedAsync(List<string> messageIds, CancellationToken cancel) => messageIds.Count == 0
        ? []
        : await ReadHeadsAsync(Rows.Where(row => row.State == OutboxState.Enqueued && messageIds.Contains(row.MessageId!)), cancel);

    /// <summary>Fits a change to the columns.</summary>
    /// <exception cref="InvalidOperationException">The column of the message's id is too short.</exception>
    public RowChange Fit(RowChange change)
    {
        if (change.MessageId is { } id)
            OutboxColumns.RequireRoom<OutboxMessage>(db, nameof(OutboxMessage.MessageId), id);
        return change.Error is { } error ? change with { Error = OutboxColumns.FitError(db, error) } : change;
    }

    /// <summary>Applies changes in one transaction. None of them overwrites a retry or a discard that came after its row was read.</summary>
    public async Task UpdateAsync(IReadOnlyCollection<RowChange> changes, CancellationToken cancel)
    {
        RowChange[][] statements =
            [.. changes.GroupBy(change => (Before: change.Row.State, change.State, change.Error)).SelectMany(group => group.Chunk(RowsPerUpdate))];
        if (statements.Length == 1)
            await db.Database.CreateExecutionStrategy().ExecuteAsync(token => UpdateAlikeAsync(statements[0], token), cancel);
        else if (statements.Length > 1)
            await db.Database.CreateExecutionStrategy().ExecuteAsync(token => UpdateTogetherAsync(statements, token), cancel);
    }

    /// <inheritdoc cref="EventProgress" />
    public Task NoteHandlersAsync(Dictionary<Guid, IReadOnlyList<string>> handlers, CancellationToken cancel) =>
        EventProgress.NoteAsync(db, handlers, cancel);

    /// <summary>Notifies the former senders of rows that are about to be retried or deleted.</summary>
    public Task RecordWithdrawalAsync(List<Guid> deleted, DateTimeOffset now, CancellationToken cancel) =>
        Withdrawals.RecordAsync(db, network, deleted, now, cancel);

    /// <inheritdoc cref="CallerKeys.FreeAsync" />
    public Task FreeKeysAsync(List<Guid> ids, CancellationToken cancel) => CallerKeys.FreeAsync(db, ids, cancel);

    /// <summary>Deletes rows by their ids, because a restored database reuses sequence numbers.</summary>
    public Task DeleteAsync(List<Guid> ids, CancellationToken cancel) =>
        ids.Count == 0 ? Task.CompletedTask : db.DeleteAsync(db.AllRows<OutboxMessage>().Where(row => ids.Contains(row.Id)), cancel);

    private static bool IsScheduled(PendingRow found) => found.Row.Options.EndsWith(StoredOptions.ScheduledSuffix, StringComparison.Ordinal);

    private static IQueryable<OutboxMessage> ByDueTime(IQueryable<OutboxMessage> rows) =>
        rows.OrderBy(row => row.CreatedAt).ThenBy(row => row.Sequence);

    private static Task<bool> MakePendingAsync(IQueryable<OutboxMessage> rows, CancellationToken cancel) => rows.ChangePageAsync(
        row => row.Sequence, row => row.Sequence,
        page => page.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, OutboxState.Pending).SetProperty(row => row.Error, (string?)null), cancel),
        cancel);

    /// <summary>Gives the places of a page's scheduled rows to those that were due first. These are read again with their content.</summary>
    private async Task<List<PendingRow>> SortScheduledAsync(
        List<PendingRow> page, string[] skippedAddressees, string[] skippedTopics, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> scheduled = Rows.Where(row => row.State == OutboxState.Pending)
            .Where(row => !skippedAddressees.Contains(row.Addressee) && !skippedTopics.Contains(row.Addressee + " " + row.Topic))
            .WithOptionsSuffix(StoredOptions.ScheduledSuffix);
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

    private async Task UpdateTogetherAsync(RowChange[][] statements, CancellationToken cancel)
    {
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancel);
        foreach (RowChange[] alike in statements)
            await UpdateAlikeAsync(alike, cancel);
        await transaction.CommitAsync(cancel);
    }

    /// <summary>Applies changes that differ only in their rows and message ids, in one statement.</summary>
    private Task<int> UpdateAlikeAsync(RowChange[] changes, CancellationToken cancel)
    {
        Guid[] ids = Array.ConvertAll(changes, change => change.Row.Id);
        OutboxState before = changes[0].Row.State;
        OutboxState state = changes[0].State;
        return db.AllRows<OutboxMessage>().Where(row => ids.Contains(row.Id)).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, row => row.State == before ? state : row.State)
                .SetProperty(row => row.MessageId, MessageIdOf(changes)).SetProperty(row => row.Error, changes[0].Error),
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

    private static Task<List<RowHead>> ReadHeadsAsync(IQueryable<OutboxMessage> rows, CancellationToken cancel) => rows.OrderBy(row => row.Sequence)
        .Take(PageSize).Select(row => new RowHead(row.Sequence, row.Id, row.Topic, row.State, row.Retries, row.MessageId, row.Error))
        .ToListAsync(cancel);
}

/// <summary>The states in which a network has rows. A request is a retry or a discard.</summary>
internal sealed record RowKinds(bool HasPending, bool HasEnqueued, bool HasFailed, bool HasScheduled, bool HasRequests);

/// <summary>A row without its content.</summary>
internal sealed record RowHead(long Sequence, Guid Id, string Topic, OutboxState State, int Retries, string? MessageId, string? Error)
{
    public static RowHead Of(OutboxMessage row) => new(row.Sequence, row.Id, row.Topic, row.State, row.Retries, row.MessageId, row.Error);
}

/// <summary>The new values of a row.</summary>
internal sealed record RowChange(RowHead Row, OutboxState State, string? MessageId, string? Error = null)
{
    public bool IsEffective => State != Row.State || MessageId != Row.MessageId || Error != Row.Error;
}
