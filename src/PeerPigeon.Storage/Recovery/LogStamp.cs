using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Ties a write-ahead log to the state of the database that it continues. SQLite itself replays any log onto any file.</summary>
/// <remarks>
/// The table <c>log_stamp</c> has a random number that changes before each checkpoint, and every log begins with a rewrite of it. A log belongs to
/// the file if it mentions the file's number. Earlier versions ignore the table, and their logs have no stamp.
/// </remarks>
internal static class LogStamp
{
    public const int Bytes = 48;

    // Magic, previous number, current number, a nonce (SQLite skips a write that changes nothing), checksum.
    private const int PreviousAt = 16, CurrentAt = 24, NonceAt = 32, ChecksumAt = 40;

    private static ReadOnlySpan<byte> Magic => "peerpigeon-log-1"u8;

    /// <summary>A salvage does not copy it, because the new file continues no log.</summary>
    public static SqliteTable Table { get; } = new("log_stamp", "stamp", static _ => false)
    {
        CreateOnDemand = "CREATE TABLE IF NOT EXISTS log_stamp (stamp BLOB NOT NULL)",
    };

    public static bool Exists(SqliteConnection connection) => connection.HasTable(Table.Name);

    /// <summary>The stamp, and its position in the file once the log is merged; nothing at 0 unless the table has exactly one row.</summary>
    public static (long Offset, byte[] Stamp) Locate(SqliteConnection connection)
    {
        if (!Exists(connection))
            return (0, []);
        long pageBytes = connection.Pragma("page_size");
        using SqliteCommand select = connection.Command("SELECT count(*), rootpage, stamp FROM sqlite_schema, log_stamp WHERE name = 'log_stamp'");
        using SqliteDataReader row = select.ExecuteReader();
        return row.Read() && row.GetInt64(0) == 1 && row.GetValue(2) is byte[] { Length: Bytes } stamp
            ? ((row.GetInt64(1) * pageBytes) - Bytes, stamp)
            : (0, []);
    }

    /// <summary>Begins a log.</summary>
    /// <returns>The nonce of the stamp that it replaces; null if there was none.</returns>
    public static long? Repeat(SqliteConnection connection) => Write(connection, isNewState: false);

    /// <summary>Ends a log, before its checkpoint.</summary>
    public static void Advance(SqliteConnection connection) => Write(connection, isNewState: true);

    /// <summary>Whether a log belongs to a file that is not open; null if it has no stamp, or that of the file is unreadable.</summary>
    public static bool? Matches(string file, LogFile log)
    {
        HashSet<long> mentioned = [];
        var page = new byte[SqliteFileOpener.PageBytes];
        foreach (LogFile.Frame frame in log.Frames.Where(frame => frame.IsIntact))
        {
            // The only row of a table is at the end of its page.
            log.Read(frame, page);
            if (page is [_, _, _, 0, 1, ..] && Decode(page.AsSpan(^Bytes)) is var (previous, current, _))
                mentioned.UnionWith([previous, current]);
        }

        return mentioned.Count > 0 && ReadWithoutLog(file) is { } stamp ? mentioned.Contains(stamp.Current) : null;
    }

    /// <summary>The nonce in a file that is not open, which changes whenever a log is merged; null if it has none.</summary>
    public static long? NonceIn(string file) => ReadWithoutLog(file)?.Nonce;

    private static Stamp? ReadWithoutLog(string file)
    {
        try
        {
            using SqliteConnection alone = SqliteFileOpener.OpenWithoutLog(file);
            return Read(alone);
        }
        catch (SqliteException)
        {
            return null;
        }
    }

    // A file without the table has the number 0.
    private static Stamp? Read(SqliteConnection connection)
    {
        if (!Exists(connection))
            return new(Previous: 0, Current: 0, Nonce: null);
        using SqliteCommand select = connection.Command("SELECT * FROM log_stamp");
        return Decode(select.ExecuteScalar() as byte[]);
    }

    private static long? Write(SqliteConnection connection, bool isNewState)
    {
        (_, long previous, long? nonce) = Read(connection) ?? default;
        byte[] stamp = [.. Magic, .. RandomNumberGenerator.GetBytes(Bytes - Magic.Length)];
        BinaryPrimitives.WriteInt64BigEndian(stamp.AsSpan(PreviousAt), previous);
        if (!isNewState)
            BinaryPrimitives.WriteInt64BigEndian(stamp.AsSpan(CurrentAt), previous);
        BinaryPrimitives.WriteInt64BigEndian(stamp.AsSpan(ChecksumAt), ChecksumOf(stamp));

        using SqliteTransaction transaction = connection.BeginTransaction(deferred: false);
        connection.Execute(Table.CreateOnDemand!);
        using SqliteCommand put = connection.Command("INSERT OR REPLACE INTO log_stamp (rowid, stamp) VALUES (1, $stamp)", "$stamp");
        put.Parameters[0].Value = stamp;
        put.ExecuteNonQuery();
        transaction.Commit();
        return nonce;
    }

    private static Stamp? Decode(ReadOnlySpan<byte> stamp) =>
        stamp.Length == Bytes && stamp.StartsWith(Magic) && BinaryPrimitives.ReadInt64BigEndian(stamp[ChecksumAt..]) == ChecksumOf(stamp)
            ? new(
                BinaryPrimitives.ReadInt64BigEndian(stamp[PreviousAt..]), BinaryPrimitives.ReadInt64BigEndian(stamp[CurrentAt..]),
                BinaryPrimitives.ReadInt64BigEndian(stamp[NonceAt..]))
            : null;

    private static long ChecksumOf(ReadOnlySpan<byte> stamp) => BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(stamp[..ChecksumAt]));

    private readonly record struct Stamp(long Previous, long Current, long? Nonce);
}
