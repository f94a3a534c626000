using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Bounds SQLite's native page cache for a file of which a process has hundreds. Used by one thread at a time.</summary>
/// <remarks>Each file has a small cache. The few that are being written get SQLite's usual one, so a single room loses no speed.</remarks>
internal sealed class SharedPageCache
{
    private const int SmallKiB = 64, LargeKiB = 2000, MaxLarge = 4;

    private static int _largeCaches;

    private readonly SqliteConnection _connection;
    private bool _isLarge;

    public SharedPageCache(SqliteConnection connection)
    {
        _connection = connection;
        Resize(SmallKiB);
    }

    public void TryGrow()
    {
        if (_isLarge)
            return;
        int count = Interlocked.Increment(ref _largeCaches);
        _isLarge = count <= MaxLarge;
        if (_isLarge)
            Resize(LargeKiB);
        else
            Interlocked.Decrement(ref _largeCaches);
    }

    public void Shrink()
    {
        if (!_isLarge)
            return;
        _isLarge = false;
        Interlocked.Decrement(ref _largeCaches);
        Resize(SmallKiB);
    }

    private void Resize(int kibibytes)
    {
        try
        {
            _connection.Pragma("cache_size", -kibibytes);
        }
        catch (Exception error) when (error is SqliteException or InvalidOperationException)
        {
            // The file is damaged or closed, which its next use reports.
        }
    }
}
