using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Claims messages on PostgreSQL and SQLite, with one round trip before the effect and one after it.</summary>
/// <remarks>
/// It inserts without looking first, and concludes that the keys which were not inserted are stored. Keys are inserted in their order, so that
/// overlapping batches do not deadlock.
/// </remarks>
internal sealed class SqlClaim(DbContext db, IEnumerable<InboxEntry> candidates, SqlTable keys, SqlTable horizon) : InboxClaim(db, candidates)
{
    /// <summary>Each message needs up to five parameters, and SQLite binds many of them slowly. A batch has 256 messages by default.</summary>
    public const int MaxMessages = 512;

    private readonly SqlColumn _id = keys[nameof(InboxKey.Id)];

    public override async Task<bool> TryClaimAsync(InboxEntry[] entries, CancellationToken cancel)
    {
        Guid[] shared = [.. entries.SelectMany(SharedIdsOf)];
        SqlColumn deletedThrough = horizon[nameof(InboxHorizon.DeletedThrough)];
        SqlBatch sql = new(Db);
        AddInsertion(sql, ValuesOf(sql, entries.Select(entry => entry.RowOf(entry.Own))));

        // These are statements of their own, so that they see what was committed while the insertion waited.
        if (shared.Length > 0)
            sql.Add($"SELECT {_id.Name} FROM {keys.Name} WHERE {_id.Name} IN ({sql.BindAll(_id, shared)})");
        string oldest = sql.Bind(deletedThrough, entries.Min(entry => entry.CreatedAt));
        sql.Add($"SELECT 1 FROM {horizon.Name} WHERE {deletedThrough.Name} >= {oldest}");

        await using RelationalDataReader reader = await sql.ReadAsync(cancel);
        HashSet<Guid> inserted = await ReadIdsAsync(reader.DbDataReader, cancel);
        Stored = shared.Length > 0 ? await ReadIdsAsync(reader.DbDataReader, cancel) : [];
        MayBeBehindHorizon = await reader.DbDataReader.ReadAsync(cancel);

        Stored.UnionWith(entries.Select(entry => entry.Own).Except(inserted));
        Claimed = Array.FindAll(entries, entry => inserted.Contains(entry.Own));
        return !Array.Exists(Claimed, IsTakenByUnnamed);
    }

    public override async Task<bool> TryConfirmAsync(CancellationToken cancel)
    {
        if (Claimed.Length == 0)
            return await IsHeldAsync(cancel);

        InboxKey[] shared = [.. Claimed.SelectMany(entry => SharedIdsOf(entry).Select(entry.RowOf))];
        bool hasMissingKeys = Array.Exists(shared, key => !Stored.Contains(key.Id));
        HashSet<Guid> inserted = hasMissingKeys ? await InsertIfHeldAsync(shared, cancel) : [];
        Stored = [.. shared.Select(key => key.Id).Except(inserted)];
        if (inserted.Count > 0)
            return true;

        SqlBatch sql = new(Db);
        sql.Add($"SELECT 1 WHERE {IsHeldCondition(sql)}");
        await using RelationalDataReader reader = await sql.ReadAsync(cancel);
        return await reader.DbDataReader.ReadAsync(cancel);
    }

    // The own key of an unnamed consumer is the shared one.
    private static Guid[] SharedIdsOf(InboxEntry entry) => entry.IsNamed ? [entry.Shared, entry.Marker] : [];

    // If the effect has ended the transaction with SQL of its own, these keys must not be committed by themselves.
    private async Task<HashSet<Guid>> InsertIfHeldAsync(InboxKey[] shared, CancellationToken cancel)
    {
        SqlBatch sql = new(Db);
        AddInsertion(sql, $"SELECT * FROM ({ValuesOf(sql, shared)}) AS fresh WHERE {IsHeldCondition(sql)}");
        await using RelationalDataReader reader = await sql.ReadAsync(cancel);
        return await ReadIdsAsync(reader.DbDataReader, cancel);
    }

    private string IsHeldCondition(SqlBatch sql)
    {
        string own = sql.BindAll(_id, Claimed.Select(entry => entry.Own));
        return $"(SELECT count(*) FROM {keys.Name} WHERE {_id.Name} IN ({own})) = {Claimed.Length}";
    }

    private string ValuesOf(SqlBatch sql, IEnumerable<InboxKey> rows) => sql.ValuesOf(keys, rows.OrderBy(key => key.Id));

    private void AddInsertion(SqlBatch sql, string rows) => sql.Add($"{RacingInserts.InsertInto(keys, rows)} RETURNING {_id.Name}");

    /// <summary>Reads a result, and moves to the next.</summary>
    private async Task<HashSet<Guid>> ReadIdsAsync(DbDataReader rows, CancellationToken cancel)
    {
        HashSet<Guid> ids = [];
        while (await rows.ReadAsync(cancel))
            ids.Add(_id.Read<Guid>(rows));
        await rows.NextResultAsync(cancel);
        return ids;
    }
}
