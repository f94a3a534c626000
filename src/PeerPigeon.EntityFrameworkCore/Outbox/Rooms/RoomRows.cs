using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What the outbox stores for one room. It is found by the room's name, because the key of a deleted tenant may be gone.</summary>
/// <remarks>
/// A room's record is a <see cref="LeaseRow"/>. Its <c>Holder</c> is the most closed <see cref="NetworkKind"/> that the room has had, and its
/// <c>Version</c> the hash of the room's network, or empty if it has had several. A deletion turns the record into a tombstone, because other
/// replicas can save rows until they close the room too. The next room of that name discards those.
/// </remarks>
internal sealed class RoomRows(string room)
{
    private const string Deleted = "Deleted", DatabaseRecord = "database:", AnyRoomLabel = "{\"room\":";

    // With it, the name of a caller's key still fits its column.
    private const int TagLength = 24;

    /// <summary>Stands for the room's name, whose length and case then do not matter. It is stored, so the formula must never change.</summary>
    public string Tag { get; } = $"{Tables.Hash($"room:{room}"):N}"[..TagLength];

    /// <summary>The key of the room's record.</summary>
    public string RecordName => $"room:{Tag}";

    /// <summary>Begins the keys of the rows of <see cref="StoredSubscribers"/>.</summary>
    public string SubscriberPrefix => StoredSubscribers.Prefix + Tag;

    private string Label => $"{AnyRoomLabel}\"{Tag}\"";

    /// <summary>The messages that no room has added.</summary>
    public static IQueryable<OutboxMessage> WithoutRoom(IQueryable<OutboxMessage> rows) => rows.WithoutOptionsPrefix(AnyRoomLabel);

    /// <summary>The messages that the room has added, and those that a declared mesh has left in its network.</summary>
    public IQueryable<OutboxMessage> VisibleIn(DbContext db, NetworkName home)
    {
        string label = Label;
        string network = home.WireName;
        return db.AllRows<OutboxMessage>().Where(row => row.Options.Substring(0, label.Length) == label
            || (row.Network == network && row.Options.Substring(0, AnyRoomLabel.Length) != AnyRoomLabel));
    }

    /// <summary>Counts the messages that the room has added in other networks. It reads the whole table.</summary>
    public Task<int> CountForeignAsync(DbContext db, NetworkName home, CancellationToken cancel) =>
        MessagesIn(db).CountAsync(row => row.Network != home.WireName, cancel);

    /// <summary>Records that the room is open in a network. For a room that the database knows, that takes one query.</summary>
    public async Task<RoomRecord> RegisterAsync(DbContext db, NetworkName home, NetworkKind kind, CancellationToken cancel)
    {
        string name = RecordName;
        LeaseRow fresh = new() { Network = name, Holder = $"{kind}", Version = Tables.Hash(home.WireName) };

        // Each change is conditional, and is read back, because other replicas are opening the room too.
        while (true)
        {
            List<LeaseRow> rows =
                await db.AllRows<LeaseRow>().AsNoTracking().Where(row => row.Network == name || row.Network == DatabaseRecord).ToListAsync(cancel);
            LeaseRow? database = rows.Find(row => row.Network == DatabaseRecord);
            LeaseRow? record = rows.Find(row => row.Network == name);
            if (database is null)
                await TryInsertAsync(db, new LeaseRow { Network = DatabaseRecord, Holder = "rooms", Version = Guid.NewGuid() }, cancel);
            else if (record is null)
                await TryInsertAsync(db, fresh, cancel);
            else if (record.Holder == Deleted)
                await db.Database.CreateExecutionStrategy().ExecuteAsync(token => ReplaceTombstoneAsync(db, record, fresh, token), cancel);
            else if (record.Version != fresh.Version && record.Version != Guid.Empty)
                await TryReplaceAsync(db, record, record.Holder, Guid.Empty, cancel);
            else if (KindOf(record) < kind)
                await TryReplaceAsync(db, record, fresh.Holder, record.Version, cancel);
            else
                return new RoomRecord(database.Version, KindOf(record), HasChangedNetwork: record.Version == Guid.Empty);
        }
    }

    /// <summary>The most closed kind of network that the room has had; null if it has no record, as in a database that does not exist yet.</summary>
    public async Task<NetworkKind?> FindKindAsync(DbContext db, CancellationToken cancel)
    {
        if (await db.IsMissingFileAsync(cancel))
            return null;
        try
        {
            LeaseRow? record = await Named(db, RecordName).AsNoTracking().SingleOrDefaultAsync(cancel);
            return record is null or { Holder: Deleted } ? null : KindOf(record);
        }
        catch (DbException error) when (SqlErrors.IsMissingStore(error))
        {
            return null;
        }
    }

    /// <summary>Whether the room has a record that may include a network. A change of key keeps the record, and a deletion ends it.</summary>
    public Task<bool> IsRecordedInAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        Guid network = Tables.Hash(home.WireName);
        Guid several = Guid.Empty;
        return Named(db, RecordName).AnyAsync(row => row.Holder != Deleted && (row.Version == network || row.Version == several), cancel);
    }

    /// <summary>Deletes the room's messages, keys and leases. A database or a schema that has been dropped has none.</summary>
    public async Task DeleteAsync(DbContext db, CancellationToken cancel)
    {
        if (await db.IsMissingFileAsync(cancel))
            return;
        try
        {
            await WriteTombstoneAsync(db, cancel);
        }
        catch (DbException error) when (SqlErrors.IsMissingStore(error))
        {
            return;
        }

        await DiscardAsync(db, MessagesIn(db), cancel);
    }

    // A value of a later version counts as the most closed kind.
    private static NetworkKind KindOf(LeaseRow record) =>
        Enum.TryParse(record.Holder, out NetworkKind kind) ? kind : NetworkKind.Managed;

    private static IQueryable<LeaseRow> Named(DbContext db, string name) => db.AllRows<LeaseRow>().Where(row => row.Network == name);

    private static Task<bool> TryInsertAsync(DbContext db, LeaseRow row, CancellationToken cancel) =>
        db.TryInsertAsync(row, Named(db, row.Network), cancel);

    private static async Task<bool> TryReplaceAsync(DbContext db, LeaseRow seen, string holder, Guid version, CancellationToken cancel) =>
        await Named(db, seen.Network).Where(row => row.Holder == seen.Holder && row.Version == seen.Version)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Holder, holder).SetProperty(row => row.Version, version), cancel) > 0;

    private IQueryable<OutboxMessage> MessagesIn(DbContext db) => db.AllRows<OutboxMessage>().WithOptionsPrefix(Label);

    private async Task WriteTombstoneAsync(DbContext db, CancellationToken cancel)
    {
        LeaseRow tombstone = new() { Network = RecordName, Holder = Deleted, Version = Guid.NewGuid() };
        IQueryable<LeaseRow> record = Named(db, RecordName);
        if (!await record.AnyAsync(cancel))
            await TryInsertAsync(db, tombstone, cancel);
        await record.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Holder, tombstone.Holder).SetProperty(row => row.Version, tombstone.Version), cancel);
    }

    // No replica sends the room's rows before this transaction has ended. Until then, the new room's own rows are marked as early.
    private async Task ReplaceTombstoneAsync(DbContext db, LeaseRow tombstone, LeaseRow record, CancellationToken cancel)
    {
        string early = $"{Label},\"early\":true";
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancel);
        if (await TryReplaceAsync(db, tombstone, record.Holder, record.Version, cancel))
            await DiscardAsync(db, MessagesIn(db).WithoutOptionsPrefix(early), cancel);
        await transaction.CommitAsync(cancel);
    }

    /// <summary>Deletes messages, the leases of their networks, the room's subscribers, and its keys that have no message then.</summary>
    private async Task DiscardAsync(DbContext db, IQueryable<OutboxMessage> messages, CancellationToken cancel)
    {
        IQueryable<LeaseRow> leases = db.AllRows<LeaseRow>();
        IQueryable<OutboxMessage> remaining = db.AllRows<OutboxMessage>();
        await db.DeleteAsync(leases.Where(lease => messages.Any(row => row.Network == lease.Network)), cancel);
        await db.DeleteAsync(leases.WithPrefix(SubscriberPrefix), cancel);
        await db.DeleteAsync(new StoredExpectations(Tag).RowsOf(db), cancel);
        await db.DeleteInPagesAsync(messages, row => row.Sequence, row => row.Sequence, cancel);
        IQueryable<LeaseRow> keys = leases.WithPrefix(CallerKeys.Prefix + Tag).Where(key => !remaining.Any(row => row.Id == key.Version));
        await db.DeleteInPagesAsync(keys, key => key.Network, key => key.Network, cancel);
    }
}

/// <summary>What a database knows of an open room.</summary>
/// <param name="Database">A random id of the database. Equal connection strings can lead to different ones, as through an interceptor.</param>
/// <param name="Kind">The most closed kind of network that the room has had.</param>
/// <param name="HasChangedNetwork">Whether the room may have rows in other networks.</param>
internal sealed record RoomRecord(Guid Database, NetworkKind Kind, bool HasChangedNetwork);
