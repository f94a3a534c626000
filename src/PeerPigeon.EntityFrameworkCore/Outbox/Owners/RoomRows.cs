using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What the outbox stores for one room. It is found by the room's name, because the key of a deleted tenant may be gone.</summary>
internal sealed class RoomRows(string room)
{
    public const int TagLength = 24;

    /// <summary>Stands for the room's name, whose length and case then do not matter. It is stored, so the formula must never change.</summary>
    public string Tag { get; } = $"{Tables.Hash($"room:{room}"):N}"[..TagLength];

    /// <summary>The messages that the room has added, and those that a declared mesh has left in its network.</summary>
    public IQueryable<OutboxMessage> VisibleIn(DbContext db, NetworkName home) => db.AllRows<OutboxMessage>()
        .Where(row => (row.Layout == OutboxSchema.Layout && row.Room == Tag) || (row.Network == home.WireName && row.Room == null));

    /// <summary>Records that the room is open in a network.</summary>
    public async Task<RoomRow> RegisterAsync(DbContext db, NetworkName home, NetworkKind kind, CancellationToken cancel)
    {
        await FormerRecords.MoveRoomAsync(db, Tag, cancel);
        RoomRow fresh = new() { Tag = Tag, Kind = kind, Network = Tables.Hash(home) };

        // Each change is conditional, and is read back, because other replicas are opening the room too.
        while (true)
        {
            RoomRow? record = await RecordIn(db).AsNoTracking().SingleOrDefaultAsync(cancel);
            if (record is null)
                await db.TryInsertAsync(fresh, RecordIn(db), cancel);
            else if (record.IsDeleted)
                await db.InTransactionAsync(token => ReplaceTombstoneAsync(db, record, fresh, token), cancel);
            else if (record.Network is not null && record.Network != fresh.Network)
                await TryReplaceAsync(db, record, record.Kind, network: null, cancel);
            else if (record.Kind < kind)
                await TryReplaceAsync(db, record, kind, record.Network, cancel);
            else
                return record;
        }
    }

    /// <summary>The most closed kind of network that the room has had; null if it has no record, as in a database that does not exist yet.</summary>
    public async Task<NetworkKind?> FindKindAsync(DbContext db, CancellationToken cancel)
    {
        // The room's set-up may be about to apply the migration.
        SchemaState schema = OutboxSchema.Extend(db);
        if (schema == SchemaState.Missing)
            return null;
        RoomRow? former = await FormerRecords.FindRoomAsync(db, Tag, cancel);
        if (former is { IsDeleted: true })
            return null;
        RoomRow? record = schema == SchemaState.Current ? await RecordIn(db).AsNoTracking().SingleOrDefaultAsync(cancel) : null;
        return ((RoomRow?[])[former, record]).Where(one => one is { IsDeleted: false }).Max(one => one?.Kind);
    }

    /// <summary>Whether the room has a record that may include a network. A change of key keeps the record, and a deletion ends it.</summary>
    public async Task<bool> IsRecordedInAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        await FormerRecords.MoveRoomAsync(db, Tag, cancel);
        Guid network = Tables.Hash(home);
        return await RecordIn(db).AnyAsync(row => !row.IsDeleted && (row.Network == network || row.Network == null), cancel);
    }

    /// <summary>Deletes all that the room has stored. A database or a schema that has been dropped has nothing.</summary>
    public async Task DeleteAsync(DbContext db, CancellationToken cancel)
    {
        if (OutboxSchema.Require(db) == SchemaState.Missing)
            return;
        await FormerRecords.MoveRoomAsync(db, Tag, cancel);
        await FormerRecords.MoveNewsAsync(db, cancel);
        await FormerMessages.ConvertAllAsync(db, cancel);
        RoomRow? record = await RecordIn(db).AsNoTracking().SingleOrDefaultAsync(cancel);
        if (record is null)
            await db.TryInsertAsync(new RoomRow { Tag = Tag, IsDeleted = true }, RecordIn(db), cancel);
        await RecordIn(db).ExecuteUpdateAsync(set => set.SetProperty(row => row.IsDeleted, true), cancel);
        await DiscardAsync(db, MessagesIn(db), record?.Network, cancel);
    }

    private IQueryable<RoomRow> RecordIn(DbContext db) => db.AllRows<RoomRow>().Where(row => row.Tag == Tag);

    private IQueryable<OutboxMessage> MessagesIn(DbContext db) =>
        db.AllRows<OutboxMessage>().Where(row => row.Layout == OutboxSchema.Layout && row.Room == Tag);

    private async Task<bool> TryReplaceAsync(DbContext db, RoomRow seen, NetworkKind kind, Guid? network, CancellationToken cancel) =>
        await RecordIn(db).Where(row => row.Kind == seen.Kind && row.Network == seen.Network && row.IsDeleted == seen.IsDeleted).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Kind, kind).SetProperty(row => row.Network, network).SetProperty(row => row.IsDeleted, false),
            cancel) > 0;

    // No replica sends the room's rows before this transaction has ended. Until then, the new room's own rows are marked as early.
    private async Task ReplaceTombstoneAsync(DbContext db, RoomRow tombstone, RoomRow record, CancellationToken cancel)
    {
        if (await TryReplaceAsync(db, tombstone, record.Kind, record.Network, cancel))
            await DiscardAsync(db, MessagesIn(db).Where(row => row.IsEarly == null), tombstone.Network, cancel);
    }

    /// <summary>Deletes messages, the leases of their networks, the room's subscribers and replays, and its keys that have no message then.</summary>
    private async Task DiscardAsync(DbContext db, IQueryable<OutboxMessage> messages, Guid? network, CancellationToken cancel)
    {
        IQueryable<SubscriberRow> subscribers = db.AllRows<SubscriberRow>().Where(row => row.Room == Tag);
        IQueryable<OutboxMessage> remaining = db.AllRows<OutboxMessage>();
        await db.DeleteAsync(db.AllRows<FenceRow>().Where(fence => messages.Any(row => row.Network == fence.Network)), cancel);
        await db.DeleteAsync(db.AllRows<LeaseRow>().Where(lease => messages.Any(row => row.Network == lease.Network)), cancel);
        await db.DeleteAsync(
            db.AllRows<ReplayRow>().Where(replay => replay.Network == network || subscribers.Any(row => row.Network == replay.Network)), cancel);
        await db.DeleteAsync(subscribers, cancel);
        await db.DeleteAsync(db.AllRows<DeliveryRow>().Where(part => messages.Any(row => row.Id == part.RowId)), cancel);
        await db.DeleteInPagesAsync(messages, row => row.Sequence, row => row.Sequence, cancel);
        await FormerRecords.MoveKeysAsync(db, Tag, cancel);
        IQueryable<KeyRow> keys = db.AllRows<KeyRow>().Where(key => key.Room == Tag && !remaining.Any(row => row.Id == key.RowId));
        await db.DeleteInPagesAsync(keys, key => key.Id, key => key.Id, cancel);
    }
}
