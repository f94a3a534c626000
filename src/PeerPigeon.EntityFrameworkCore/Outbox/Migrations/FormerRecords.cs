using System.Globalization;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Moves what releases before 0.8.0 have kept in the table of the leases into its own tables. A prefix tells the kinds apart.</summary>
/// <remarks>
/// A replica of 0.7.0 reads these records, and adds further ones, until a deployment has replaced it. Each kind is therefore moved when it is
/// first needed. Keys stay until they expire, and <see cref="CallerKeys"/> finds them in both places.
/// </remarks>
internal static class FormerRecords
{
    public const string KeyPrefix = "key:";

    private const string Gone = "key:gone:", Sweep = "key:sweep:", Subscriber = "sub:", Room = "room:", Relay = "relay:", Database = "database:";

    // The expiry of a key whose message has a row.
    private const string Never = "99999999999999";
    private const string ExpiryFormat = "yyyyMMddHHmmss";
    private const int HashLength = 32;

    /// <summary>The marks of the relays of earlier releases. An idle one leaves no other trace, so nothing shows that it has gone.</summary>
    public static IQueryable<LeaseRow> RelaysOf(DbContext db) =>
        db.AllRows<LeaseRow>().Where(row => row.Network == Database || row.Network.Substring(0, Relay.Length) == Relay);

    /// <summary>Moves the subscribers and the withdrawals.</summary>
    public static async Task MoveNewsAsync(DbContext db, CancellationToken cancel)
    {
        IQueryable<LeaseRow> news = db.AllRows<LeaseRow>().Where(row => row.Network.Substring(0, Subscriber.Length) == Subscriber
            || row.Network.Substring(0, Gone.Length) == Gone || row.Network.Substring(0, Sweep.Length) == Sweep);
        await MoveAllAsync(db, news, cancel);
    }

    /// <summary>Moves the record of a room.</summary>
    public static Task MoveRoomAsync(DbContext db, string tag, CancellationToken cancel) => MoveAllAsync(db, RecordOf(db, tag), cancel);

    /// <summary>Moves the keys of a room, which is about to be deleted.</summary>
    public static Task MoveKeysAsync(DbContext db, string tag, CancellationToken cancel) => MoveAllAsync(db, WithPrefix(db, KeyPrefix + tag), cancel);

    /// <summary>Deletes some expired keys, and gives an expiry to some whose message is finished.</summary>
    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> CleanUpKeysAsync(DbContext db, DateTimeOffset now, DateTimeOffset expiry, CancellationToken cancel)
    {
        string current = Format(now);
        string last = Format(expiry);
        IQueryable<LeaseRow> keys = WithPrefix(db, KeyPrefix);
        IQueryable<OutboxMessage> unfinished = db.AllRows<OutboxMessage>().Where(OutboxTable.IsUnfinished);
        IQueryable<LeaseRow> expired = keys.Where(row => row.Holder.CompareTo(current) < 0);
        IQueryable<LeaseRow> undated = keys.Where(row => row.Holder == Never && !unfinished.Any(message => message.Id == row.Version));
        bool hasExpired = await expired.ChangePageAsync(row => row.Network, row => row.Network, page => db.DeleteAsync(page, cancel), cancel);
        bool hasUndated = await undated.ChangePageAsync(
            row => row.Network, row => row.Network, page => page.ExecuteUpdateAsync(set => set.SetProperty(row => row.Holder, last), cancel), cancel);
        return hasExpired || hasUndated;
    }

    /// <summary>The record of a room that has not been moved; null if there is none. It needs none of the new tables.</summary>
    public static async Task<RoomRow?> FindRoomAsync(DbContext db, string tag, CancellationToken cancel) =>
        await RecordOf(db, tag).AsNoTracking().SingleOrDefaultAsync(cancel) is { } record ? RoomOf(record) : null;

    /// <summary>The id of the message that has a key, as a query of at most one row.</summary>
    public static IQueryable<Guid> FindKey(DbContext db, string name) =>
        db.AllRows<LeaseRow>().Where(row => row.Network == name).Select(row => row.Version);

    /// <summary>The record by which a replica of 0.7.0 finds a key.</summary>
    public static LeaseRow KeyOf(string name, Guid message) => new() { Network = name, Holder = Never, Version = message };

    public static Task FreeKeysAsync(DbContext db, List<Guid> messages, CancellationToken cancel) =>
        db.DeleteAsync(db.AllRows<LeaseRow>().Where(row => row.Holder == Never && messages.Contains(row.Version)), cancel);

    private static IQueryable<LeaseRow> WithPrefix(DbContext db, string prefix) =>
        db.AllRows<LeaseRow>().Where(row => row.Network.Substring(0, prefix.Length) == prefix);

    private static IQueryable<LeaseRow> RecordOf(DbContext db, string tag)
    {
        string name = Room + tag;
        return db.AllRows<LeaseRow>().Where(row => row.Network == name);
    }

    private static async Task MoveAllAsync(DbContext db, IQueryable<LeaseRow> records, CancellationToken cancel)
    {
        bool hasMore;
        do
            hasMore = await MovePageAsync(db, records, cancel);
        while (hasMore);
    }

    // The deletion comes first, so that a replica that has read the same page waits, and then finds nothing left to move.
    private static async Task<bool> MovePageAsync(DbContext db, IQueryable<LeaseRow> records, CancellationToken cancel)
    {
        List<LeaseRow> page = await records.AsNoTracking().OrderBy(row => row.Network).Take(Pages.MaxRows).ToListAsync(cancel);
        if (page.Count > 0)
            await db.InTransactionAsync(MoveAsync, cancel);
        return page.Count == Pages.MaxRows;

        async Task MoveAsync(CancellationToken token)
        {
            List<string> names = page.ConvertAll(row => row.Network);
            if (await db.DeleteAsync(db.AllRows<LeaseRow>().Where(row => names.Contains(row.Network)), token) > 0)
                await InsertAsync(db, page.ConvertAll(Convert), token);
        }
    }

    private static async Task InsertAsync(DbContext db, List<object?> rows, CancellationToken cancel)
    {
        await InsertMissingAsync(db, rows.OfType<KeyRow>(), row => row.Id, cancel);
        await InsertMissingAsync(db, rows.OfType<WithdrawalRow>(), row => row.Id, cancel);
        await InsertMissingAsync(db, rows.OfType<SubscriberRow>(), row => row.Id, cancel);
        foreach (RoomRow room in rows.OfType<RoomRow>())
            await MergeAsync(db, room, cancel);
    }

    private static async Task InsertMissingAsync<TRow>(DbContext db, IEnumerable<TRow> rows, Func<TRow, Guid> idOf, CancellationToken cancel)
        where TRow : class
    {
        Guid[] ids = [.. rows.Select(idOf)];
        if (ids.Length == 0)
            return;
        IQueryable<Guid> all = db.AllRows<TRow>().Select(row => EF.Property<Guid>(row, nameof(KeyRow.Id)));
        List<Guid> stored = await all.Where(id => ids.Contains(id)).ToListAsync(cancel);
        await db.InsertAllAsync([.. rows.ExceptBy(stored, idOf)], cancel);
    }

    // If both tables have the room, a replica of 0.7.0 has opened or deleted it since, so that record is the later one.
    private static async Task MergeAsync(DbContext db, RoomRow former, CancellationToken cancel)
    {
        IQueryable<RoomRow> stored = db.AllRows<RoomRow>().Where(row => row.Tag == former.Tag);
        if (await stored.AsNoTracking().SingleOrDefaultAsync(cancel) is not { } known)
        {
            await db.InsertAllAsync([former], cancel);
            return;
        }

        NetworkKind kind = known.IsDeleted || former.Kind > known.Kind ? former.Kind : known.Kind;
        Guid? network = !known.IsDeleted && known.Network == former.Network ? known.Network : null;
        await stored.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Kind, kind).SetProperty(row => row.Network, network)
                .SetProperty(row => row.IsDeleted, former.IsDeleted),
            cancel);
    }

    /// <returns>Null for a record that is malformed.</returns>
    private static object? Convert(LeaseRow record) => record.Network.Split(':') switch
    {
        ["key", "gone", _] => new WithdrawalRow { Id = record.Version, ExpiresAt = ExpiryOf(record) ?? DateTimeOffset.MaxValue },
        ["key", "sweep", var network] when Guid.TryParseExact(network, "N", out Guid hash) =>
            new WithdrawalRow { Id = record.Version, Network = hash, ExpiresAt = ExpiryOf(record) ?? DateTimeOffset.MaxValue },
        ["key", var name] => new KeyRow
        {
            Id = Tables.Hash(record.Network), Room = name.Length > HashLength ? name[..^HashLength] : null, RowId = record.Version,
            ExpiresAt = ExpiryOf(record),
        },
        ["sub", "mesh", _] => SubscriberOf(record, room: null),
        ["sub", { Length: >= RoomRows.TagLength } name] => SubscriberOf(record, name[..RoomRows.TagLength]),
        ["room", _] => RoomOf(record),
        _ => null,
    };

    private static string Format(DateTimeOffset time) => time.UtcDateTime.ToString(ExpiryFormat, CultureInfo.InvariantCulture);

    private static DateTimeOffset? ExpiryOf(LeaseRow record) => DateTimeOffset.TryParseExact(
        record.Holder, ExpiryFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset expiry)
        ? expiry
        : null;

    private static SubscriberRow? SubscriberOf(LeaseRow record, string? room) =>
        record.Holder.Split(' ') is [var digits, var name, var pattern] && long.TryParse(digits, CultureInfo.InvariantCulture, out long version)
            ? SubscriberRow.Of(room, record.Version, name, pattern, version)
            : null;

    private static RoomRow RoomOf(LeaseRow record)
    {
        bool isDeleted = record.Holder == "Deleted";
        return new()
        {
            Tag = record.Network[Room.Length..],
            IsDeleted = isDeleted,
            Kind = isDeleted ? NetworkKind.Open : KindOf(record),
            Network = record.Version == Guid.Empty ? null : record.Version,
        };
    }

    // A damaged value counts as the most closed kind.
    private static NetworkKind KindOf(LeaseRow record) => Enum.TryParse(record.Holder, out NetworkKind kind) ? kind : NetworkKind.Managed;
}
