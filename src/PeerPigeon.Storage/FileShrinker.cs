using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Returns the free pages of a SQLite file to the file system. Every step is a transaction, so a crash loses nothing.</summary>
/// <remarks>
/// It uses SQLite's incremental vacuum, which needs almost no disk space. A file of an earlier version has to be converted first, by a full vacuum
/// that needs room for its live data. Until there is that much, writes reuse its free pages.
/// </remarks>
/// <param name="reserve">Lends its space, since shrinking returns more than it takes.</param>
/// <param name="log">The path of the write-ahead log, whose space a vacuum reuses.</param>
internal sealed class FileShrinker(SqliteDatabase database, DiskReserve reserve, string log) : IDisposable
{
    /// <summary>The value of <c>PRAGMA auto_vacuum</c>.</summary>
    public const int Incremental = 2;

    // Smaller amounts are left for the next writes, so that a store of constant size does not shrink and grow in turn.
    private const int MinFreeBytes = 1 << 20, MinFreeShare = 16;
    private const int PagesPerStep = 256, MaxInMemory = 64 << 20;

    // It runs after every commit, so it is prepared only once.
    private readonly SqliteCommand _countFreePages = database.Connection.Command("PRAGMA freelist_count");

    private long _convertBelow = long.MaxValue;      // after a failed conversion, the live bytes at which to try again

    /// <summary>The bytes of the file's free pages.</summary>
    public long FreeBytes => (long)_countFreePages.ExecuteScalar()! * SqliteFileOpener.PageBytes;

    private SqliteConnection Connection => database.Connection;

    private long FileBytes => Connection.Pragma("page_count") * SqliteFileOpener.PageBytes;

    private bool IsIncremental => Connection.Pragma("auto_vacuum") == Incremental;

    /// <summary>Converts the file while the disk has room for that, and completes a shrink that a crash has interrupted.</summary>
    public void OnOpened()
    {
        if (!IsIncremental)
            Try(() => Convert(mayUseReserve: false));
        Shrink();
    }

    /// <summary>Shrinks the file if enough of it is free. It never throws: the next call tries again.</summary>
    public void Shrink() => Try(() =>
    {
        long free = FreeBytes;
        if (free < MinFreeBytes || free < FileBytes / MinFreeShare || database.HasSnapshot)
            return;
        if (!IsIncremental)
        {
            Convert(mayUseReserve: true);
            return;
        }

        for (long steps = (free / SqliteFileOpener.PageBytes / PagesPerStep) + 1; steps > 0; steps--)
        {
            database.TryCheckpoint();
            while (!Try(() => Connection.Execute($"PRAGMA incremental_vacuum({PagesPerStep})")))
            {
                if (reserve.Available >= MinFreeBytes * 2 || !reserve.ReleasePiece())
                    return;
            }
        }

        database.TryCheckpoint();      // the file is truncated when the log is merged
    });

    public void Dispose() => _countFreePages.Dispose();

    private static bool Try(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception error) when (error is SqliteException or IOException or UnauthorizedAccessException)
        {
            return false;      // the data is committed, and the next write reports what is wrong with the disk
        }
    }

    // A full vacuum writes the live data to the log, and unless it is small, to a temporary file that may be on the same disk.
    private void Convert(bool mayUseReserve)
    {
        long live = FileBytes - FreeBytes, needed = (live * (live <= MaxInMemory ? 1 : 2)) + (live / 16) + MinFreeBytes;
        needed -= new FileInfo(log) is { Exists: true } file ? file.Length : 0;
        if (live >= _convertBelow || needed > reserve.Available + (mayUseReserve ? reserve.Held : 0))
            return;
        _convertBelow = live / 2;
        database.TryCheckpoint();
        while (reserve.Available < needed && reserve.ReleasePiece())
        {
            // The next write allocates the reserve again.
        }

        try
        {
            Connection.Execute($"PRAGMA temp_store = {(live <= MaxInMemory ? "MEMORY" : "FILE")}; PRAGMA auto_vacuum = {Incremental}; VACUUM");
        }
        finally
        {
            Connection.Execute("PRAGMA temp_store = DEFAULT");
            database.TryCheckpoint(truncate: true);
        }
    }
}
