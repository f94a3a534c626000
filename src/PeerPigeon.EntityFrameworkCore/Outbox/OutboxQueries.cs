using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The two queries between the commit of a row and its message. They are compiled, which EF Core ties to one model.</summary>
/// <remarks>Otherwise EF Core would build, walk and hash their large expression trees for each message.</remarks>
internal sealed class OutboxQueries
{
    // A page of such payloads is small enough to be read in vain.
    private const int SmallPayloadBytes = 4096;

    private static readonly ConditionalWeakTable<IModel, OutboxQueries> Known = [];

    /// <summary>It reads only the index, and not all of a backlog. The result is null if the network has no rows.</summary>
    public Func<DbContext, string, CancellationToken, Task<RowKinds?>> ReadKindsAsync { get; } = EF.CompileAsyncQuery(
        (DbContext db, string network, CancellationToken cancel) => db.Set<OutboxMessage>().IgnoreQueryFilters()
            .Where(row => row.Network == network)
            .OrderBy(row => row.State)
            .Select(_ => new RowKinds(
                db.Set<OutboxMessage>().Any(row => row.Network == network && row.State == OutboxState.Pending),
                db.Set<OutboxMessage>().Any(row => row.Network == network && row.State == OutboxState.Enqueued),
                db.Set<OutboxMessage>().Any(row => row.Network == network && row.State == OutboxState.Failed),
                db.Set<OutboxMessage>().Any(row => row.Network == network && row.State == OutboxState.Scheduled),
                db.Set<OutboxMessage>()
                    .Any(row => row.Network == network && (row.State == OutboxState.Retrying || row.State == OutboxState.Discarding))))
            .FirstOrDefault());

    /// <summary>The first page of pending rows, except those of some addressees and of some <see cref="OutboxTable.TopicOf"/>.</summary>
    public Func<DbContext, string, string[], string[], IAsyncEnumerable<PendingRow>> ReadPending { get; } = EF.CompileAsyncQuery(
        (DbContext db, string network, string[] skippedAddressees, string[] skippedTopics) => db.Set<OutboxMessage>().IgnoreQueryFilters()
            .Where(row => row.Network == network && row.State == OutboxState.Pending)
            .Where(row => !skippedAddressees.Contains(row.Addressee) && !skippedTopics.Contains(row.Addressee + " " + row.Topic))
            .OrderBy(row => row.Sequence)
            .Take(OutboxTable.PageSize)
            .Select(row => new PendingRow(
                new OutboxMessage
                {
                    Sequence = row.Sequence, Id = row.Id, Network = row.Network, Addressee = row.Addressee, Topic = row.Topic,
                    CreatedAt = row.CreatedAt, State = row.State, Retries = row.Retries, MessageId = row.MessageId, Error = row.Error,
                    Options = row.Options,
                },
                row.Payload.Length,
                row.Payload.Length <= SmallPayloadBytes ? row.Payload : null)));

    public static OutboxQueries Of(DbContext db) => Known.GetOrCreateValue(db.Model);
}

/// <summary>A row without its payload, the length of that, and the payload if it is small.</summary>
internal sealed record PendingRow(OutboxMessage Row, int Length, byte[]? SmallPayload);
