using System.Globalization;
using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Opens a PeerPigeon SQLite file: creates or migrates it, checks its integrity, and moves it aside if it is damaged.</summary>
/// <remarks><c>application_id</c> identifies the file type, and <c>user_version</c> is the schema version.</remarks>
internal static class SqliteFileOpener
{
    public const int PageBytes = 4096;

    private const int BusySeconds = 1;
    public const int LogBytes = 4 << 20;

    /// <param name="file">The full path.</param>
    /// <param name="layout">The expected schema.</param>
    /// <param name="options">Flushing and size.</param>
    /// <param name="warning">A warning if a damaged file was moved aside; otherwise null.</param>
    /// <exception cref="RecordStorageException">The file cannot be used; the message says why.</exception>
    public static SqliteConnection Open(string file, SqliteLayout layout, SqliteRecordOptions options, out string? warning)
    {
        warning = null;
        try
        {
            return Connect(file, layout, options);
        }
        catch (SqliteException error) when (SqliteFaults.IsDamage(error))
        {
            string aside = SetAside(file);
            warning = $"'{file}' is damaged ({error.Message}): it was moved to '{aside}', and a new one was created; {layout.Content} that had replicated are restored from other members";
        }
        catch (SqliteException error)
        {
            throw SqliteFaults.Unusable(file, error);
        }

        try
        {
            return Connect(file, layout, options);
        }
        catch (SqliteException error)
        {
            throw SqliteFaults.Unusable(file, error);
        }
    }

    private static SqliteConnection Connect(string file, SqliteLayout layout, SqliteRecordOptions options)
    {
        CreateIfMissing(file);
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder
        {
            DataSource = file, Mode = SqliteOpenMode.ReadWrite, Pooling = false, DefaultTimeout = BusySeconds
        }.ConnectionString);
        try
        {
            connection.Open();
            connection.Execute("PRAGMA locking_mode = EXCLUSIVE");      // one process: the index of the log needs no shared memory
            CheckOwner(connection, layout, file);
            CheckIntegrity(connection);
            if (layout.Shrinks && connection.Pragma("page_count") == 0)
                connection.Pragma("auto_vacuum", FileShrinker.Incremental);      // possible only before the first page is written
            connection.Execute("PRAGMA journal_mode = WAL");
            connection.Execute($"PRAGMA synchronous = {(options.Sync == DiskSync.Full ? "FULL" : "NORMAL")}");
            // On macOS only F_FULLFSYNC empties the drive's cache. Checkpoints always need it, or a power failure could damage the file.
            connection.Execute($"PRAGMA fullfsync = {(options.Sync == DiskSync.Full ? "ON" : "OFF")}");
            connection.Execute("PRAGMA checkpoint_fullfsync = ON");
            connection.Pragma("journal_size_limit", LogBytes);
            EnsureSchema(connection, layout);      // before the limit: a migration needs some spare pages
            connection.Pragma("max_page_count", options.MaxFileBytes / PageBytes);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    // SQLite would create the file world-readable. Its log inherits the file's permissions.
    private static void CreateIfMissing(string file)
    {
        if (File.Exists(file))
            return;
        try
        {
            using (PrivateFiles.Create(file, FileMode.CreateNew))
            {
                // An empty file is an empty database.
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new RecordStorageException(
                $"'{file}' cannot be created ({error.Message}); check the permissions, or choose another directory", error);
        }
    }

    private static void CheckOwner(SqliteConnection connection, SqliteLayout layout, string file)
    {
        long version = connection.Pragma("user_version"), owner = connection.Pragma("application_id");
        if (owner != layout.ApplicationId && (owner != 0 || version != 0))
            throw new RecordStorageException($"'{file}' is a database of another program; choose another directory, or move it away");
        if (version > layout.Version)
            throw new RecordStorageException(
                $"'{file}' has layout {version}, but this version supports only layouts up to {layout.Version}; upgrade, or move the file away to start with an empty one");
    }

    private static void EnsureSchema(SqliteConnection connection, SqliteLayout layout)
    {
        if (connection.Pragma("user_version") != layout.Version)
        {
            using SqliteTransaction transaction = connection.BeginTransaction(deferred: false);
            foreach (string statement in layout.Statements)
                connection.Execute(statement);
            connection.Pragma("application_id", layout.ApplicationId);
            connection.Pragma("user_version", layout.Version);
            transaction.Commit();
        }

        layout.Migrate?.Invoke(connection);
    }

    // Moves the file and its log, under names that SQLite still pairs.
    private static string SetAside(string file)
    {
        for (var n = 1; ; n++)
        {
            string aside = string.Create(CultureInfo.InvariantCulture, $"{file}.damaged-{n}");
            if (File.Exists(aside) || File.Exists($"{aside}-wal"))
                continue;
            try
            {
                PrivateFiles.Move(file, aside);
                if (File.Exists($"{file}-wal"))
                    PrivateFiles.Move($"{file}-wal", $"{aside}-wal");
                File.Delete($"{file}-shm");
                return aside;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new RecordStorageException($"'{file}' is damaged and cannot be moved to '{aside}' ({error.Message}); move it away", error);
            }
        }
    }

    private static void CheckIntegrity(SqliteConnection connection)
    {
        using SqliteCommand command = connection.Command("PRAGMA quick_check(1)");
        if (command.ExecuteScalar() as string is not "ok" and var fault)
            throw new SqliteException(fault, SqliteFaults.Corrupt);
    }
}

/// <summary>The schema of a PeerPigeon SQLite file.</summary>
/// <param name="ApplicationId">Identifies the file type.</param>
/// <param name="Version">The schema version.</param>
/// <param name="Content">A one-word description of the content, for messages.</param>
/// <param name="Statements">The statements that create the tables.</param>
internal sealed record SqliteLayout(int ApplicationId, int Version, string Content, params IReadOnlyList<string> Statements)
{
    /// <summary>Moves any rows of an earlier layout into the new tables. It runs at every start, so that it resumes after a crash.</summary>
    public Action<SqliteConnection>? Migrate { get; init; }

    /// <summary>Whether a new file is prepared for a <see cref="FileShrinker"/>.</summary>
    public bool Shrinks { get; init; }
}
