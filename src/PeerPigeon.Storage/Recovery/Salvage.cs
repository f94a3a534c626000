using System.Globalization;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Replaces a damaged database with a new one that has its valid rows. The original is only read, and is kept with its log.</summary>
/// <remarks>The new file is named <c>.salvaging</c> until it is complete, and then <c>.salvaged</c>, so a crash loses nothing.</remarks>
internal static class Salvage
{
    /// <param name="file">The path of the database.</param>
    /// <param name="damage">What is wrong with it.</param>
    /// <param name="losses">Receives the report.</param>
    /// <param name="usesLog">False if the log belongs to another state of the file. Its pages would hide intact ones.</param>
    /// <exception cref="RecordStorageException">The new file cannot be written. The damaged one is then unchanged.</exception>
    public static void Run(string file, SqliteLayout layout, string damage, LossReport losses, bool usesLog = true)
    {
        string partial = $"{file}.salvaging";
        try
        {
            long rows = Copy(file, partial, layout, usesLog);
            losses.Add(
                $"'{file}' is damaged ({damage}): {rows} valid rows were salvaged, and the original is kept as '{FreeName(file)}'; "
                    + $"{layout.Content} that only this peer had may be lost",
                mustPersist: true);
            PrivateFiles.Move(partial, $"{file}.salvaged");
            PrivateFiles.FlushDirectoryOf(file);
        }
        catch (Exception error) when (error is SqliteException or IOException or UnauthorizedAccessException)
        {
            File.Delete(partial);
            throw new RecordStorageException(
                $"'{file}' is damaged ({damage}), and its rows cannot be copied to a new file ({error.Message})",
                $"free at least {(new FileInfo(file).Length >> 20) + 8} MiB on its disk, and check the directory's permissions",
                error);
        }

        Finish(file);
    }

    /// <summary>Puts a complete new file in place, if there is one.</summary>
    public static void Finish(string file)
    {
        if (!File.Exists($"{file}.salvaged"))
            return;
        string aside = FreeName(file);
        if (File.Exists(file))
            PrivateFiles.Move(file, aside);
        SetLogAside(file, aside);
        PrivateFiles.Move($"{file}.salvaged", file);
        PrivateFiles.FlushDirectoryOf(file);
    }

    /// <summary>An unused name for a damaged database. SQLite still pairs it with the log of that name.</summary>
    public static string FreeName(string file) => Enumerable.Range(1, int.MaxValue)
        .Select(number => string.Create(CultureInfo.InvariantCulture, $"{file}.damaged-{number}"))
        .First(name => !Path.Exists(name) && !Path.Exists(LogFile.PathOf(name)));

    public static void SetLogAside(string file, string aside)
    {
        if (File.Exists(LogFile.PathOf(file)))
            PrivateFiles.Move(LogFile.PathOf(file), LogFile.PathOf(aside));
        File.Delete($"{file}-shm");
        PrivateFiles.FlushDirectoryOf(file);
    }

    private static long Copy(string file, string target, SqliteLayout layout, bool usesLog)
    {
        using SafeFileHandle source = PrivateFiles.OpenUnlocked(file);
        using LogFile log = usesLog ? LogFile.Open(file) : LogFile.None;

        // The rest of a damaged last commit may have moved rows to a page that is gone, so the state before it is read too.
        using LogFile? withTail =
            log is { HasTail: true, HasGap: false } && CommitCount.Exceeds(file, log) ? LogFile.Open(file, withTail: true) : null;
        RowScanner[] scanners = withTail is null ? [new(new(source, log))] : [new(new(source, withTail)), new(new(source, log))];
        File.Delete(target);
        using SqliteConnection connection = SqliteFileOpener.CreateUnlogged(target, layout);
        using SqliteTransaction transaction = connection.BeginTransaction(deferred: false);
        Dictionary<SqliteTable, SqliteCommand> inserts = [];
        long rows = 0;
        try
        {
            foreach ((bool hasRowid, object?[] values) in scanners.SelectMany(scanner => scanner.Scan()))
            {
                if (layout.Tables.FirstOrDefault(known => known.HasRowid == hasRowid && known.IsValid(values)) is not { } table)
                    continue;
                if (!inserts.TryGetValue(table, out SqliteCommand? insert))
                    inserts[table] = insert = PrepareInsert(connection, table);
                foreach (object?[] row in table.Unpack(values))
                    rows += Insert(insert, row);
            }

            if (inserts.Keys.Any(table => table.IsExtension))
                connection.Pragma("user_version", layout.ExtendedVersion);
            transaction.Commit();
            return rows;
        }
        finally
        {
            foreach (SqliteCommand insert in inserts.Values)
                insert.Dispose();
        }
    }

    private static int Insert(SqliteCommand insert, object?[] values)
    {
        for (var i = 0; i < values.Length; i++)
            insert.Parameters[i].Value = values[i] ?? DBNull.Value;
        return insert.ExecuteNonQuery();
    }

    // Of several versions of a row, the newest comes first and stays.
    private static SqliteCommand PrepareInsert(SqliteConnection connection, SqliteTable table)
    {
        if (table.CreateOnDemand is { } create)
            connection.Execute(create);
        string[] parameters = [.. table.Columns.Split(", ").Select(column => $"${column}")];
        return connection.Command($"INSERT OR IGNORE INTO {table.Name} VALUES ({string.Join(", ", parameters)})", parameters);
    }
}
