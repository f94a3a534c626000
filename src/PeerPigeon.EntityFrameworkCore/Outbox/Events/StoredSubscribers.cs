using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps the subscribers of a network in the outbox's database, so that they last as long as the events that wait for them.</summary>
/// <remarks>Each version of a registration has a row. Rows are only inserted and deleted, so replicas need no coordination.</remarks>
/// <param name="room">The <see cref="OutboxMessage.Room"/>.</param>
/// <param name="mesh">Has the registry.</param>
internal sealed class StoredSubscribers(string? room, PeerPigeonMesh mesh)
{
    private long _storedDigest;
    private int _storedDismissals;

    /// <summary>Whether the registry or the database may have something that the other lacks. Without subscribers, no query is made.</summary>
    public bool IsDue
    {
        get
        {
            QueueSnapshot queues = Queue.Snapshot;
            bool isStored = queues.HasRestoredRegistry && queues.Registry.Digest == _storedDigest && queues.Dismissals == _storedDismissals;
            return queues.Registry.Digest != 0 && !isStored;
        }
    }

    private QueueView Queue => mesh.QueueView;

    public async Task SyncAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        Guid network = Tables.Hash(home);
        List<SubscriberRow> rows =
            await db.AllRows<SubscriberRow>().Where(row => row.Network == network && row.Room == room).AsNoTracking().ToListAsync(cancel);
        Dictionary<SubscriberTopic, long> versions = rows.Where(row => row.Version % 2 == 1 && TopicOf(row).IsValid).GroupBy(TopicOf)
            .ToDictionary(topic => topic.Key, topic => topic.Max(row => row.Version!.Value));

        // After a crash, the guess is made again, because the registrations are stored only after it.
        SubscriberTopic[] expected = room is not null && versions.Count == 0
            ? await ExpectAsync(db, network, cancel)
            : TopicsOf(rows.Where(row => row.Version is null));
        int dismissals = Queue.Snapshot.Dismissals;
        await mesh.RestoreRegistryAsync(home, new(versions, expected), cancel);

        QueueSnapshot queues = Queue.Snapshot;
        if (mesh.OriginalNetworkName != home)
            return;
        foreach (Registration entry in queues.Registry.Registered.Where(entry => entry.Version > versions.GetValueOrDefault(entry.Topic)))
            await InsertAsync(db, network, entry.Topic, entry.Version, cancel);
        Guid[] outdated = [.. rows.Where(row => IsOutdated(row, queues)).Select(row => row.Id)];
        if (outdated.Length > 0)
            await db.DeleteAsync(db.AllRows<SubscriberRow>().Where(row => outdated.Contains(row.Id)), cancel);
        _storedDigest = queues.Registry.Digest;
        _storedDismissals = dismissals;
    }

    private static SubscriberTopic TopicOf(SubscriberRow row) => new(row.Name, row.Pattern);

    private static SubscriberTopic[] TopicsOf(IEnumerable<SubscriberRow> rows) => [.. rows.Select(TopicOf).Where(topic => topic.IsValid).Distinct()];

    // A registration or a deletion ends a guess.
    private static bool IsOutdated(SubscriberRow row, QueueSnapshot queues) =>
        queues.Registry.Find(TopicOf(row))?.Version > (row.Version ?? 0) || (row.Version is null && queues.IsDismissed(TopicOf(row)));

    /// <summary>Guesses the <see cref="ExpectedSubscribers"/> of a room, and stores them for all replicas.</summary>
    private async Task<SubscriberTopic[]> ExpectAsync(DbContext db, Guid network, CancellationToken cancel)
    {
        List<SubscriberRow> others =
            await db.AllRows<SubscriberRow>().Where(row => row.Room != null && row.Network != network).AsNoTracking().ToListAsync(cancel);
        ILookup<string?, SubscriberRow> byRoom = others.ToLookup(row => row.Room, StringComparer.Ordinal);

        // The rows of this room are those of its former networks. With a database for each room, only the host knows the others.
        SubscriberTopic[] topics = byRoom.Contains(room) ? TopicsOf(byRoom[room])
            : byRoom.Count > 0 ? Queue.Host.FindCommonSubscribers(byRoom.Select(TopicsOf))
            : Queue.Host.FindCommonSubscribers();
        foreach (SubscriberTopic topic in topics)
            await InsertAsync(db, network, topic, version: null, cancel);
        return topics;
    }

    private Task<bool> InsertAsync(DbContext db, Guid network, SubscriberTopic topic, long? version, CancellationToken cancel)
    {
        var row = SubscriberRow.Of(room, network, topic.Subscriber, topic.Pattern, version);
        OutboxColumns.RequireRoom<SubscriberRow>(db, nameof(row.Name), row.Name);
        OutboxColumns.RequireRoom<SubscriberRow>(db, nameof(row.Pattern), row.Pattern);
        return db.TryInsertAsync(row, db.AllRows<SubscriberRow>().Where(other => other.Id == row.Id), cancel);
    }
}
