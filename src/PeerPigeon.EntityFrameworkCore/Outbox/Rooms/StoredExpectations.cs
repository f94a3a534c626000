using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Guesses the <see cref="ExpectedSubscribers"/> of a room once, and keeps them in the outbox's database for all replicas.</summary>
/// <remarks>
/// Each is a <see cref="LeaseRow"/> with the subscriber and the pattern in its <c>Holder</c>, and the network's hash in its <c>Version</c>.
/// </remarks>
/// <param name="tag">The <see cref="RoomRows.Tag"/>.</param>
internal sealed class StoredExpectations(string tag)
{
    private const string Prefix = "exp:";

    public IQueryable<LeaseRow> RowsOf(DbContext db) => db.AllRows<LeaseRow>().WithPrefix(Prefix + tag);

    /// <summary>Returns the stored topics, and deletes those that an operator has dismissed.</summary>
    /// <param name="db">The outbox's database.</param>
    /// <param name="network">The hash of the room's network.</param>
    /// <param name="queue">Has the dismissed topics, and the subscribers of the host's other rooms.</param>
    /// <param name="isNew">Whether the database has no registration of that network.</param>
    /// <param name="cancel">Stops the call.</param>
    public async Task<SubscriberTopic[]> SyncAsync(DbContext db, Guid network, QueueView queue, bool isNew, CancellationToken cancel)
    {
        if (isNew)
            return await InsertAsync(db, network, await GuessAsync(db, network, queue, cancel), cancel);
        List<LeaseRow> rows = await RowsOf(db).Where(row => row.Version == network).AsNoTracking().ToListAsync(cancel);
        string[] dismissed = [.. rows.Where(row => Parse(row) is { } topic && queue.Snapshot.IsDismissed(topic)).Select(row => row.Network)];
        if (dismissed.Length > 0)
            await db.DeleteAsync(db.AllRows<LeaseRow>().Where(row => dismissed.Contains(row.Network)), cancel);
        return [.. TopicsOf(rows)];
    }

    private static SubscriberTopic? Parse(LeaseRow row) =>
        row.Holder.Split(' ') is [.., var subscriber, var pattern] && new SubscriberTopic(subscriber, pattern) is { IsValid: true } topic
            ? topic
            : null;

    private static IEnumerable<SubscriberTopic> TopicsOf(IEnumerable<LeaseRow> rows) => rows.Select(Parse).OfType<SubscriberTopic>().Distinct();

    // The rows of this room are those of its former networks. With a database for each room, only the host knows the others.
    private async Task<SubscriberTopic[]> GuessAsync(DbContext db, Guid network, QueueView queue, CancellationToken cancel)
    {
        IQueryable<LeaseRow> others = db.AllRows<LeaseRow>().AsNoTracking().Where(row => row.Version != network);
        IQueryable<LeaseRow> registered = others.WithPrefix(StoredSubscribers.Prefix).WithoutPrefix(StoredSubscribers.DeclaredPrefix);
        List<LeaseRow> known = await registered.Concat(others.WithPrefix(Prefix)).ToListAsync(cancel);
        ILookup<string, LeaseRow> byRoom = known.ToLookup(row => string.Concat(row.Network.Skip(Prefix.Length).Take(tag.Length)));
        if (byRoom.Contains(tag))
            return [.. TopicsOf(byRoom[tag])];
        return byRoom.Count > 0 ? queue.Host.FindCommonSubscribers(byRoom.Select(TopicsOf)) : queue.Host.FindCommonSubscribers();
    }

    // After a crash, the guess is made again, because the registrations are stored only after it.
    private async Task<SubscriberTopic[]> InsertAsync(DbContext db, Guid network, SubscriberTopic[] topics, CancellationToken cancel)
    {
        foreach (string text in topics.Select(topic => $"{topic.Subscriber} {topic.Pattern}"))
        {
            if (OutboxColumns.HasRoom<LeaseRow>(db, nameof(LeaseRow.Holder), text))
                await StoredSubscribers.InsertAsync(db, Prefix + tag, text, network, cancel);
        }

        return topics;
    }
}
