using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Claims messages on PostgreSQL and SQLite, with one round trip for each step.</summary>
/// <remarks>
/// It concludes that the keys which were not inserted are stored. Keys are inserted in their order, so that overlapping batches do not deadlock.
/// On PostgreSQL, its transaction never reads the keys, because serializable transactions that read and write one page of an index conflict.
/// </remarks>
internal sealed class SqlClaim(DbContext db, IEnumerable<InboxEntry> candidates, SqlTable keys, SqlTable horizon) : InboxClaim(db, candidates)
{
    /// <summary>Each message needs up to five parameters, and SQLite binds many of them slowly. A batch has 256 messages by default.</summary>
    public const int MaxMessages = 512;

    private readonly SqlColumn _id = keys[nameof(InboxKey.Id)];

    private long? _transactionId;

    public override async Task ReadAsync(CancellationToken cancel)
    {
        SqlBatch sql = new(Db);
        sql.Add($"SELECT {_id.Name} FROM {keys.Name} WHERE {_id.Name} IN ({sql.BindAll(_id, Ids)})");
        await using RelationalDataReader reader = await sql.ReadAsync(cancel);
        Stored = await ReadIdsAsync(reader.DbDataReader, cancel);
    }

    public override async Task ClaimAsync(InboxEntry[] entries, CancellationToken cancel)
    {
        SqlColumn deletedThrough = horizon[nameof(InboxHorizon.DeletedThrough)];
        SqlBatch sql = new(Db);
        AddInsertion(sql, ValuesOf(sql, entries.Select(entry => entry.RowOf(entry.Own))));

        // This is a statement of its own, so that it sees what was committed while the insertion waited.
        string oldest = sql.Bind(deletedThrough, entries.Min(entry => entry.CreatedAt));
        string transactionId = Db.IsOnPostgres() ? "txid_current()" : "NULL";
        sql.Add($"SELECT EXISTS (SELECT 1 FROM {horizon.Name} WHERE {deletedThrough.Name} >= {oldest}), {transactionId}");

        await using RelationalDataReader reader = await sql.ReadAsync(cancel);
        DbDataReader rows = reader.DbDataReader;
        HashSet<Guid> inserted = await ReadIdsAsync(rows, cancel);
        await rows.ReadAsync(cancel);
        MayBeBehindHorizon = rows.GetBoolean(0);
        _transactionId = rows.GetValue(1) as long?;

        Stored.UnionWith(entries.Select(entry => entry.Own).Except(inserted));
        Claimed = Array.FindAll(entries, entry => inserted.Contains(entry.Own));
    }

    public override async Task<bool> TryConfirmAsync(CancellationToken cancel)
    {
        if (Claimed.Length == 0)
            return await IsHeldAsync(cancel);

        InboxKey[] shared = [.. Claimed.SelectMany(entry => entry.Others.Select(entry.RowOf))];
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
        if (_transactionId is { } id)
            return $"txid_current() = {sql.Bind(id)}";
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
