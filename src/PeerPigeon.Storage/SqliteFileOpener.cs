using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace PeerPigeon.Storage;

/// <summary>Opens a PeerPigeon SQLite file: creates or migrates it, checks it and its log, and salvages it if either is damaged.</summary>
/// <remarks><c>application_id</c> identifies the file type, and <c>user_version</c> is the schema version.</remarks>
internal static class SqliteFileOpener
{
    public const int PageBytes = 4096;
    public const int LogBytes = 4 << 20;

    private const string ForeignLog = "its log belongs to another state of it";
    private const int BusySeconds = 1, MaxFaultLength = 160, WriteVersionAt = 18, MaxWriteVersion = 2;
    private const int NoCheckpointOnClose = 1006;      // SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE

    /// <param name="file">The full path.</param>
    /// <param name="layout">The expected schema.</param>
    /// <param name="options">Flushing and size.</param>
    /// <param name="losses">Receives the damage that is found.</param>
    /// <exception cref="RecordStorageException">The file cannot be used; the message says why.</exception>
    public static SqliteDatabase Open(string file, SqliteLayout layout, SqliteRecordOptions options, LossReport losses)
    {
        try
        {
            SqliteNative.Require();
            Salvage.Finish(file);
            CheckSharing(file);
            if (HasVanished(file) || (options.HasExisted && !HasContent(file)))
                ReportVanished(file, layout, losses);
            AwaitDisk(LogFile.PathOf(file));
            (bool? isOwnLog, bool hasCommits, bool lacksCommits, string? damage) = Inspect(file);
            if (lacksCommits && damage is null)
            {
                losses.Add(
                    $"the log of '{file}' is missing or ends early; the newest {layout.Content} that only this peer had may be lost",
                    mustPersist: true);
            }

            if (isOwnLog == false && IsIntactWithoutLog(file))
                return OpenWithoutForeignLog();
            damage ??= isOwnLog == false ? ForeignLog : null;
            try
            {
                return ConnectOrConfirmDamage(file, layout, options, losses, damage);
            }
            catch (SqliteException error) when (SqliteFaults.IsDamageAtStart(error))
            {
                // A file's own log cannot make it inconsistent. This finds the foreign logs that have no stamp.
                if (isOwnLog is null && hasCommits && damage is null && IsIntactWithoutLog(file))
                    return OpenWithoutForeignLog();
                Salvage.Run(file, layout, error.Message, losses, usesLog: isOwnLog != false);
                return Connect(file, layout, options, losses);
            }
        }
        catch (Exception error) when (error is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw SqliteFaults.Unusable(file, error);
        }

        SqliteDatabase OpenWithoutForeignLog()
        {
            string aside = Salvage.FreeName(file);
            losses.Add(
                $"the log of '{file}' belongs to another state of that file, as after a backup was copied over it: the log was moved to "
                    + $"'{LogFile.PathOf(aside)}'; {layout.Content} that are newer than the file may be lost",
                mustPersist: true);
            Salvage.SetLogAside(file, aside);
            return Connect(file, layout, options, losses);
        }
    }

    /// <summary>Checks a file as a start does, without changing it or its log.</summary>
    /// <returns>What is damaged; null if the file is intact, or has never existed.</returns>
    /// <exception cref="IOException">The disk returns nothing.</exception>
    /// <exception cref="RecordStorageException">The file is in use, or cannot be used; the message says why.</exception>
    public static string? FindDamage(string file, SqliteLayout layout, Func<SqliteConnection, string?> checkRows, bool hasExisted = false)
    {
        if (!HasContent(file))
            return hasExisted || HasVanished(file) ? "it is missing or empty" : null;
        try
        {
            CheckSharing(file);
            string? ofRows;
            using (SqliteConnection connection = Configure(file, SqliteOpenMode.ReadWrite, open => LockAndCheck(open, layout, file, damage: null)))
                ofRows = connection.Pragma("user_version") >= layout.Version ? checkRows(connection) : null;
            (bool? isOwnLog, _, bool lacksCommits, string? damage) = Inspect(file);
            return damage ?? (isOwnLog == false ? ForeignLog : lacksCommits ? "its log is missing or ends early" : ofRows);
        }
        catch (SqliteException error) when (SqliteFaults.IsDamageAtStart(error) && !SqliteFaults.IsFailedRead(error))
        {
            // SQLite also reports some failed reads as damage.
            return DiskReads.HasBadBlock(file) ? "the disk cannot read a part of it" : error.Message;
        }
        catch (Exception error) when (error is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw SqliteFaults.Unusable(file, error);
        }
    }

    /// <summary>Creates a file with the layout's tables, for one bulk write that is discarded if it fails.</summary>
    public static SqliteConnection CreateUnlogged(string file, SqliteLayout layout)
    {
        PrivateFiles.Create(file, FileMode.CreateNew).Dispose();
        return Configure(file, SqliteOpenMode.ReadWrite, connection =>
        {
            PrepareShrinking(connection, layout);
            connection.Execute("PRAGMA journal_mode = MEMORY; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON");
            EnsureSchema(connection, layout);
        });
    }

    /// <summary>Opens a file for reading as it is on the disk. It takes no locks, and ignores the log.</summary>
    public static SqliteConnection OpenWithoutLog(string file) =>
        Configure($"file:{Uri.EscapeDataString(file)}?immutable=1", SqliteOpenMode.ReadOnly, static _ => { });

    public static bool IsIntactWithoutLog(string file)
    {
        try
        {
            using SqliteConnection connection = OpenWithoutLog(file);
            CheckIntegrity(connection);
            return true;
        }
        catch (SqliteException error) when (SqliteFaults.IsDamageAtStart(error))
        {
            return false;
        }
    }

    // If another program denies writing, SQLite for Windows opens the file read-only, and later reports an I/O error.
    private static void CheckSharing(string file)
    {
        if (!OperatingSystem.IsWindows())
            return;
        foreach (string path in new[] { file, LogFile.PathOf(file) }.Where(File.Exists))
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
    }

    // SQLite reports a failed read like damage. It counts as that only if it happens twice, and the system can still read the file.
    private static SqliteDatabase ConnectOrConfirmDamage(
        string file, SqliteLayout layout, SqliteRecordOptions options, LossReport losses, string? damage)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            try
            {
                return Connect(file, layout, options, losses, damage);
            }
            catch (SqliteException error) when (SqliteFaults.IsDamageAtStart(error))
            {
                if (!isRetry)
                    AwaitDisk(file);
                else if (!DiskReads.HasBadBlock(file) && !DiskReads.HasBadBlock(LogFile.PathOf(file)) && SqliteFaults.IsFailedRead(error))
                    throw SqliteFaults.Unusable(file, error);
                else
                    throw;
            }
        }
    }

    // Gives a disk that fails briefly the time to recover, and throws if it returns nothing at all.
    private static void AwaitDisk(string file)
    {
        if (DiskReads.HasBadBlock(file))
            Thread.Sleep(TimeSpan.FromSeconds(1));
    }

    private static bool HasContent(string file) => new FileInfo(file) is { Exists: true, Length: > 0 };

    // A log or a reserve proves that there was data.
    private static bool HasVanished(string file) =>
        !HasContent(file) && (HasContent(LogFile.PathOf(file)) || File.Exists(DiskReserve.PathOf(file)));

    // SQLite takes an empty file for a new database, and deletes its log.
    private static void ReportVanished(string file, SqliteLayout layout, LossReport losses)
    {
        if (File.Exists(file))
        {
            Salvage.Run(file, layout, "it is empty", losses);
            return;
        }

        losses.Add($"'{file}' is missing, and a new one was created; {layout.Content} that only this peer had may be lost", mustPersist: true);
        Salvage.SetLogAside(file, Salvage.FreeName(file));
        File.Delete(DiskReserve.PathOf(file));
    }

    // Finds what SQLite accepts without an error. An interrupted checkpoint can leave a partial page too, but the log then has it.
    private static (bool? IsOwnLog, bool HasCommits, bool LacksCommits, string? Damage) Inspect(string file)
    {
        using var log = LogFile.Open(file);
        long length = File.Exists(file) ? new FileInfo(file).Length : 0;
        bool? isOwnLog = LogStamp.Matches(file, log);
        bool lacksCommits = isOwnLog != false && CommitCount.Exceeds(file, log);
        string? damage = log.HasGap ? "its log has commits after a damaged part"
            : lacksCommits && log.HasTail ? "the last commit in its log is damaged"
            : length % PageBytes > 0 && log.Frames.All(frame => frame.Page != (length / PageBytes) + 1) ? "it ends in the middle of a page"
            : length > 0 && ReadWriteVersion(file) > MaxWriteVersion ? "its header forbids writing"
            : null;
        return (isOwnLog, log.Frames.Count > 0, lacksCommits, damage);
    }

    private static int ReadWriteVersion(string file)
    {
        Span<byte> version = [0];
        using SafeFileHandle handle = PrivateFiles.OpenUnlocked(file);
        try
        {
            handle.ReadPadded(version, WriteVersionAt);
        }
        catch (IOException error) when (DiskReads.IsBadBlock(error))
        {
            // SQLite meets the bad block too, which leads to a salvage.
        }

        return version[0];
    }

    private static SqliteDatabase Connect(string file, SqliteLayout layout, SqliteRecordOptions options, LossReport losses, string? damage = null)
    {
        CreateIfMissing(file);
        bool hasLog = HasContent(LogFile.PathOf(file));
        SqliteDatabase database = new(Configure(file, SqliteOpenMode.ReadWrite, Prepare), file, options.SharesCache, losses);
        CommitCount.Delete(file);
        if (hasLog)
            database.TryCheckpoint(truncate: true);
        return database;

        void Prepare(SqliteConnection connection)
        {
            LockAndCheck(connection, layout, file, damage);
            PrepareShrinking(connection, layout);
            connection.Execute("PRAGMA journal_mode = WAL");
            connection.Execute($"PRAGMA synchronous = {(options.Sync == DiskSync.Full ? "FULL" : "NORMAL")}");
            // On macOS only F_FULLFSYNC empties the drive's cache. Checkpoints always need it, or a power failure could damage the file.
            connection.Execute($"PRAGMA fullfsync = {(options.Sync == DiskSync.Full ? "ON" : "OFF")}");
            connection.Execute("PRAGMA checkpoint_fullfsync = ON");
            connection.Pragma("journal_size_limit", LogBytes);
            connection.Pragma("wal_autocheckpoint", 0);
            EnsureSchema(connection, layout);      // before the limit: a migration needs some spare pages
            connection.Pragma("max_page_count", options.MaxFileBytes / PageBytes);
            KeepLogOnClose(connection, keep: false);
        }
    }

    private static void LockAndCheck(SqliteConnection connection, SqliteLayout layout, string file, string? damage)
    {
        KeepLogOnClose(connection, HasContent(LogFile.PathOf(file)));      // a file that is refused or salvaged must stay as it was found
        connection.Execute("PRAGMA locking_mode = EXCLUSIVE");      // one process: the index of the log needs no shared memory
        CheckOwner(connection, layout, file);
        if (damage is not null)
            throw new SqliteException(damage, SqliteFaults.Corrupt);
        CheckIntegrity(connection);
        CheckTables(connection, layout);
    }

    private static SqliteConnection Configure(string source, SqliteOpenMode mode, Action<SqliteConnection> prepare)
    {
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder
        {
            DataSource = source, Mode = mode, Pooling = false, DefaultTimeout = BusySeconds
        }.ConnectionString);
        try
        {
            connection.Open();
            prepare(connection);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public static void KeepLogOnClose(SqliteConnection connection, bool keep) =>
        SqliteException.ThrowExceptionForRC(raw.sqlite3_db_config(connection.Handle, NoCheckpointOnClose, keep ? 1 : 0, out _), connection.Handle);

    // Possible only before the first page is written.
    private static void PrepareShrinking(SqliteConnection connection, SqliteLayout layout)
    {
        if (layout.Shrinks && connection.Pragma("page_count") == 0)
            connection.Pragma("auto_vacuum", FileShrinker.Incremental);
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
            if (FileDescriptors.IsShortage(error))
                throw SqliteFaults.Unusable(file, error);
            throw new RecordStorageException(
                $"'{file}' cannot be created ({error.Message})", "check the permissions, or choose another directory", error);
        }
    }

    private static void CheckOwner(SqliteConnection connection, SqliteLayout layout, string file)
    {
        long version = connection.Pragma("user_version"), owner = connection.Pragma("application_id");
        // Otherwise one flipped bit would make the file look foreign, and the advice would be to move it away.
        if (long.PopCount(unchecked((uint)(owner ^ layout.ApplicationId))) == 1 || (owner == layout.ApplicationId && version > byte.MaxValue))
            throw new SqliteException("its header is invalid", SqliteFaults.Corrupt);
        if (owner != layout.ApplicationId && (owner != 0 || version != 0))
            throw new RecordStorageException($"'{file}' is a database of another program", "choose another directory, or move it away");
        if (version > layout.ExtendedVersion)
            throw new RecordStorageException(
                $"'{file}' has layout {version}, but this version supports only layouts up to {layout.ExtendedVersion}",
                "upgrade, or move the file away to start with an empty one");
        if (owner != 0 && version <= 0)
            throw new SqliteException("it has no layout number", SqliteFaults.Corrupt);
    }

    private static void EnsureSchema(SqliteConnection connection, SqliteLayout layout)
    {
        if (connection.Pragma("user_version") < layout.Version)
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

    // Unlike quick_check, this finds the rows that a damaged index hides.
    private static void CheckIntegrity(SqliteConnection connection)
    {
        using SqliteCommand command = connection.Command("PRAGMA integrity_check(1)");
        if ($"{command.ExecuteScalar()}".Split('\n')[^1] is not "ok" and var fault)
            throw new SqliteException(fault[..Math.Min(fault.Length, MaxFaultLength)], SqliteFaults.Corrupt);
    }

    // The text of the schema has no checksum.
    private static void CheckTables(SqliteConnection connection, SqliteLayout layout)
    {
        bool isCurrent = connection.Pragma("user_version") >= layout.Version;
        foreach (SqliteTable table in layout.Tables.Append(LogStamp.Table)
            .Where(table => (isCurrent && table.CreateOnDemand is null) || connection.HasTable(table.Name)))
            connection.Execute($"SELECT {table.Columns} FROM {table.Name} LIMIT 0");
    }
}
