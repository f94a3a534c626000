using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace PeerPigeon.Storage;

/// <summary>An open SQLite file. It decides when the log is merged into the file (a checkpoint). Used by one thread at a time.</summary>
/// <remarks>SQLite's automatic checkpoints are off, because each log needs a <see cref="LogStamp"/>, and a snapshot needs an unchanged file.</remarks>
internal sealed class SqliteDatabase(SqliteConnection connection, string file) : IDisposable
{
    private const int PagesPerCheckpoint = 1000, MaxLogBytesDuringSnapshot = 256 << 20;

    private readonly List<DatabaseSnapshot> _snapshots = [];
    private readonly CommitCount _commits = new(file);
    private readonly OpenFileWatch _watch = new(file);
    private bool _isStamped;

    public SqliteConnection Connection => connection;

    /// <summary>Whether anything was written since the last attempt at a checkpoint.</summary>
    public bool HasChanges { get; private set; }

    /// <summary>Whether a checkpoint would revoke a snapshot.</summary>
    public bool HasSnapshot => _snapshots.Exists(snapshot => snapshot.IsOpen);

    /// <summary>Runs a transaction, and then a checkpoint if the log is long enough.</summary>
    /// <exception cref="IOException">The file or its log has been deleted or replaced.</exception>
    public void Write(Action commit)
    {
        _watch.RequireInPlace();
        if (!_isStamped && !LogStamp.Exists(connection))
            TryCheckpoint();
        else if (!_isStamped)
            BeginLog();
        HasChanges = true;
        int before = CountLoggedPages(reset: false);
        commit();
        int pages = CountLoggedPages(reset: false);
        if (pages > before)
            _commits.Increment();
        if (pages >= (HasSnapshot ? MaxLogBytesDuringSnapshot / SqliteFileOpener.PageBytes : PagesPerCheckpoint))
            TryCheckpoint();
    }

    /// <summary>Empties the log, so that damage to it after a crash cannot cost anything.</summary>
    public void OnIdle()
    {
        if (HasChanges && !HasSnapshot)
            TryCheckpoint(truncate: true);
    }

    /// <summary>Merges the log into the file, so that the next commits reuse the log instead of growing it.</summary>
    /// <param name="truncate">Whether to return the log's space to the file system.</param>
    /// <returns>False on a full or failing disk. The log then stays valid, and the next commit reports the problem.</returns>
    public bool TryCheckpoint(bool truncate = false)
    {
        RevokeSnapshots($"the disk is full, or the peer wrote more than {MaxLogBytesDuringSnapshot >> 20} MiB meanwhile");
        Try(() => LogStamp.Advance(connection));
        bool isMerged = Try(() => connection.Pragma(truncate ? "wal_checkpoint(TRUNCATE)" : "wal_checkpoint(RESTART)"));
        CountLoggedPages(reset: true);
        HasChanges = false;
        BeginLog();
        return isMerged;
    }

    /// <exception cref="IOException">The file cannot be opened for reading.</exception>
    public DatabaseSnapshot TakeSnapshot()
    {
        SafeFileHandle reader = _watch.Reader;
        _snapshots.RemoveAll(snapshot => !snapshot.IsOpen);
        bool isMerged = !HasSnapshot && TryCheckpoint();
        if (!isMerged)
            _watch.RequireInPlace();
        _snapshots.Add(new(file, reader, isMerged ? LogFile.None : LogFile.Open(file)));
        return _snapshots[^1];
    }

    public void Dispose()
    {
        RevokeSnapshots("the peer is stopping");
        if (HasChanges)
            Try(() => LogStamp.Advance(connection));      // closing makes a checkpoint
        HasChanges = false;
        connection.Dispose();
        _watch.Dispose();
        _commits.Dispose();
    }

    private static bool Try(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (SqliteException)
        {
            return false;
        }
    }

    // A log without a stamp is still replayed after a crash, so a failure here must not fail a write.
    private void BeginLog()
    {
        _isStamped = true;
        if (!Try(() => _commits.Restart(LogStamp.Repeat(connection))))
            _commits.Restart(stamp: null);
    }

    private int CountLoggedPages(bool reset)
    {
        _ = raw.sqlite3_db_status(connection.Handle, raw.SQLITE_DBSTATUS_CACHE_WRITE, out int pages, out _, reset ? 1 : 0);
        return pages;
    }

    private void RevokeSnapshots(string reason)
    {
        _snapshots.ForEach(snapshot => snapshot.Revoke(reason));
        _snapshots.Clear();
    }
}
