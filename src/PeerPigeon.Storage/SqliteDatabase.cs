using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace PeerPigeon.Storage;

/// <summary>An open SQLite file. It decides when the log is merged into the file (a checkpoint). Used by one thread at a time.</summary>
/// <remarks>SQLite's automatic checkpoints are off, because each log needs a <see cref="LogStamp"/>, and a snapshot needs an unchanged file.</remarks>
internal sealed class SqliteDatabase : IDisposable
{
    private const int PagesPerCheckpoint = 1000, MaxLogBytesDuringSnapshot = 256 << 20;

    private readonly List<DatabaseSnapshot> _snapshots = [];
    private readonly CommitCount _commits;
    private readonly OpenFileWatch _watch;
    private readonly OverwriteWatch _overwrites;
    private readonly SharedPageCache? _cache;
    private readonly string _file;
    private bool _isStamped;

    public SqliteDatabase(SqliteConnection connection, string file, bool sharesCache, LossReport losses)
    {
        Connection = connection;
        _file = file;
        _commits = new(file);
        _watch = new(file);
        _cache = sharesCache ? new(connection) : null;
        _overwrites = new(connection, file, _watch, losses);
        _overwrites.WatchFile(isMerged: false);
    }

    public SqliteConnection Connection { get; }

    /// <summary>Whether anything was written since the last attempt at a checkpoint.</summary>
    public bool HasChanges { get; private set; }

    /// <summary>Whether a checkpoint would revoke a snapshot.</summary>
    public bool HasSnapshot => _snapshots.Exists(snapshot => snapshot.IsOpen);

    /// <summary>Runs a transaction, and then a checkpoint if the log is long enough.</summary>
    /// <exception cref="IOException">The file or its log has been deleted, replaced or overwritten.</exception>
    public void Write(Action commit)
    {
        _watch.RequireInPlace();
        RequireOwnContent();
        if (!_isStamped && !LogStamp.Exists(Connection))
            TryCheckpoint();
        else if (!_isStamped)
            BeginLog();
        HasChanges = true;
        _cache?.TryGrow();
        int before = CountLoggedPages(reset: false);
        commit();
        int pages = CountLoggedPages(reset: false);
        if (pages > before)
        {
            _commits.Increment();
            _overwrites.WatchLog();
        }

        if (pages >= (HasSnapshot ? MaxLogBytesDuringSnapshot / SqliteFileOpener.PageBytes : PagesPerCheckpoint) && !TryCheckpoint())
            RequireOwnContent();
    }

    /// <summary>Empties the log, so that damage to it after a crash cannot cost anything, and releases a large cache.</summary>
    public void OnIdle()
    {
        if (HasChanges && !HasSnapshot)
            TryCheckpoint(truncate: true);
        _cache?.Shrink();
    }

    /// <summary>Merges the log into the file, so that the next commits reuse the log instead of growing it.</summary>
    /// <param name="truncate">Whether to return the log's space to the file system.</param>
    /// <returns>False on a full or failing disk, or after an overwrite. The log is then kept, and the next commit reports the problem.</returns>
    public bool TryCheckpoint(bool truncate = false)
    {
        RevokeSnapshots($"the disk is full, or the peer wrote more than {MaxLogBytesDuringSnapshot >> 20} MiB meanwhile");
        HasChanges = false;
        if (!EndLog())
            return false;
        bool isMerged = Try(() => Connection.Pragma(truncate ? "wal_checkpoint(TRUNCATE)" : "wal_checkpoint(RESTART)"));
        _overwrites.WatchFile(isMerged);
        if (_overwrites.IsOverwritten())
            return false;
        CountLoggedPages(reset: true);
        BeginLog();
        return isMerged;
    }

    /// <exception cref="IOException">The file cannot be opened for reading, or has been overwritten.</exception>
    public DatabaseSnapshot TakeSnapshot()
    {
        SafeFileHandle reader = _watch.Reader;
        _snapshots.RemoveAll(snapshot => !snapshot.IsOpen);
        bool isMerged = !HasSnapshot && TryCheckpoint();
        if (!isMerged)
            _watch.RequireInPlace();
        RequireOwnContent();
        _snapshots.Add(new(_file, reader, isMerged ? LogFile.None : LogFile.Open(_file)));
        return _snapshots[^1];
    }

    public void Dispose()
    {
        RevokeSnapshots("the peer is stopping");
        if (HasChanges)
            EndLog();      // closing makes a checkpoint
        HasChanges = false;
        if (Connection.Handle is not null && _overwrites.IsOverwritten())
            SqliteFileOpener.KeepLogOnClose(Connection, keep: true);
        _cache?.Shrink();
        _overwrites.Dispose();
        Connection.Dispose();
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

    private void RequireOwnContent()
    {
        if (!_overwrites.IsOverwritten())
            return;
        RevokeSnapshots("the file was overwritten");
        throw SqliteFaults.Failure(OverwriteWatch.Fault);
    }

    // Returns whether the log may be merged. It would damage an overwritten file, and the next start needs it to report the loss.
    private bool EndLog()
    {
        if (!_overwrites.IsOverwritten())
            Try(() => LogStamp.Advance(Connection));
        return !_overwrites.IsOverwritten();
    }

    // A log without a stamp is still replayed after a crash, so a failure here must not fail a write.
    private void BeginLog()
    {
        _isStamped = true;
        if (Try(() => _commits.Restart(LogStamp.Repeat(Connection))))
            _overwrites.WatchLog();
        else
            _commits.Restart(stamp: null);
    }

    private int CountLoggedPages(bool reset)
    {
        _ = raw.sqlite3_db_status(Connection.Handle, raw.SQLITE_DBSTATUS_CACHE_WRITE, out int pages, out _, reset ? 1 : 0);
        return pages;
    }

    private void RevokeSnapshots(string reason)
    {
        _snapshots.ForEach(snapshot => snapshot.Revoke(reason));
        _snapshots.Clear();
    }
}
