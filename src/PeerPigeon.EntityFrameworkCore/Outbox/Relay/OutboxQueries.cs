using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The queries between the commit of a row and its message. They are compiled, which EF Core ties to one model.</summary>
/// <remarks>Otherwise EF Core would build, walk and hash their large expression trees for each message.</remarks>
internal sealed class OutboxQueries
{
    // A page of such payloads is small enough to be read in vain.
    private const int SmallPayloadBytes = 4096;

    public static readonly Expression<Func<OutboxMessage, PendingRow>> ToPendingRow = row => new PendingRow(
        new OutboxMessage
        {
            Sequence = row.Sequence, Id = row.Id, Network = row.Network, Addressee = row.Addressee, Topic = row.Topic, CreatedAt = row.CreatedAt,
            DueAt = row.DueAt, State = row.State, Retries = row.Retries, MessageId = row.MessageId, Error = row.Error, Options = row.Options,
        },
        row.Payload.Length,
        row.Payload.Length <= SmallPayloadBytes ? row.Payload : null);

    private static readonly ConditionalWeakTable<IModel, OutboxQueries> Known = [];

    /// <summary>It reads only indexes, and not all of a backlog. Its arguments are the network, its hash and the time.</summary>
    /// <remarks>
    /// Only one index has the order by <see cref="OutboxMessage.IsSelected"/>. Without it, PostgreSQL may expect an early match, and scan the
    /// whole table for a kind of row that is absent.
    /// </remarks>
    public Func<DbContext, string, Guid, DateTimeOffset, CancellationToken, Task<RowKinds?>> ReadKindsAsync { get; } = EF.CompileAsyncQuery(
        (DbContext db, string network, Guid hash, DateTimeOffset now, CancellationToken cancel) => db.Set<DatabaseRow>().IgnoreQueryFilters()
            .OrderBy(database => database.Id)
            .Select(database => new RowKinds(
                db.Set<OutboxMessage>().Where(row => row.Network == network && row.State == OutboxState.Pending && row.IsSelected == null)
                    .OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence).Select(row => (long?)row.Sequence).FirstOrDefault() != null,
                db.Set<OutboxMessage>().Where(row => row.Network == network && row.State == OutboxState.Enqueued && row.IsSelected == null)
                    .OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence).Select(row => (long?)row.Sequence).FirstOrDefault() != null,
                db.Set<OutboxMessage>().Where(row => row.Network == network && row.State == OutboxState.Failed && row.IsSelected == null)
                    .OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence).Select(row => (long?)row.Sequence).FirstOrDefault() != null,
                db.Set<OutboxMessage>().Where(row => row.Network == network && row.State == OutboxState.Scheduled && row.IsSelected == null)
                    .OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence).Select(row => (long?)row.Sequence).FirstOrDefault() != null,
                db.Set<OutboxMessage>().Any(row => row.Network == network && row.State == OutboxState.Scheduled && row.CreatedAt <= now),
                db.Set<OutboxMessage>()
                    .Any(row => row.Network == network && (row.State == OutboxState.Retrying || row.State == OutboxState.Discarding)),
                db.Set<OutboxMessage>().Any(row => row.Network == network && row.IsSelected == true
                    && (row.State == OutboxState.Pending || row.State == OutboxState.Enqueued || row.State == OutboxState.Failed)),
                db.Set<ReplayRow>().Any(replay => replay.Network == hash))
            {
                KeepsEvents = database.RetentionValidUntil > now,
            })
            .FirstOrDefault());

    /// <summary>The sequence number of a network's first pending row.</summary>
    public Func<DbContext, string, CancellationToken, Task<long?>> FindPendingAsync { get; } = EF.CompileAsyncQuery(
        (DbContext db, string network, CancellationToken cancel) => db.Set<OutboxMessage>().IgnoreQueryFilters()
            .Where(row => row.Network == network && row.State == OutboxState.Pending && row.IsSelected == null)
            .OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence)
            .Select(row => (long?)row.Sequence)
            .FirstOrDefault());

    /// <summary>The first page of a network's pending rows.</summary>
    public Func<DbContext, string, IAsyncEnumerable<PendingRow>> ReadPending { get; } = EF.CompileAsyncQuery(
        (DbContext db, string network) => db.Set<OutboxMessage>().IgnoreQueryFilters()
            .Where(row => row.Network == network && row.State == OutboxState.Pending && row.IsSelected == null)
            .OrderBy(row => row.IsSelected).ThenBy(row => row.Sequence)
            .Take(OutboxTable.PageSize)
            .Select(ToPendingRow));

    public static OutboxQueries Of(DbContext db) => Known.GetOrCreateValue(db.Model);
}

/// <summary>A row without its payload, the length of that, and the payload if it is small.</summary>
internal sealed record PendingRow(OutboxMessage Row, int Length, byte[]? SmallPayload);
