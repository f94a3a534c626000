using System.Runtime.InteropServices;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The records of a mesh in one SQLite file with a write-ahead log: <c>records.db</c> of its state directory.</summary>
/// <remarks>
/// The state directory's lock excludes other processes. All records are also in memory, so reads never touch the disk and the store limits apply
/// to both copies. A dedicated thread writes, and commits requested during a write share the next transaction.
/// </remarks>
public sealed class SqliteRecordStorage : IRecordStorage
{
    /// <summary>The file's name in a state directory.</summary>
    public const string FileName = "records.db";

    private readonly RecordWriter _writer;
    private readonly SqliteRecordOptions _options;
    private long _unreadable;

    private SqliteRecordStorage(RecordWriter writer, SqliteRecordOptions options, LossReport losses, string? warning)
    {
        _writer = writer;
        _options = options;
        Losses = losses;
        Warning = warning;
    }

    /// <summary>A warning that the file was damaged, with the path of the original; null if it was intact.</summary>
    public string? Warning { get; }

    /// <summary>The counters of this file. The <c>peerpigeon.dht.store</c> metrics sum them over all files of the process.</summary>
    public StorageCounters Counters => new(_writer.Commits, _writer.Failures, _writer.Written, Interlocked.Read(ref _unreadable));

    /// <summary>The error of the last transaction, such as a full disk; null if it succeeded.</summary>
    public string? Fault => Diagnosis?.ToString();

    /// <inheritdoc cref="Fault" />
    internal Diagnosis? Diagnosis => _writer.Fault;

    /// <inheritdoc cref="LossReport" />
    internal LossReport Losses { get; }

    /// <summary>Opens or creates the file, and deletes the records that have expired by <paramref name="now"/>.</summary>
    /// <param name="file">The path of the file. Its directory must exist.</param>
    /// <param name="options">Flushing and bounds.</param>
    /// <param name="now">The present time.</param>
    /// <exception cref="RecordStorageException">The file is inaccessible, has no space, or is from another program or a later version.</exception>
    public static async Task<SqliteRecordStorage> OpenAsync(string file, SqliteRecordOptions options, DateTimeOffset now)
    {
        ArgumentException.ThrowIfNullOrEmpty(file);
        ArgumentNullException.ThrowIfNull(options);
        string path = Path.GetFullPath(file);
        string? warning = null;
        LossReport losses = new(path, loss => warning = loss);
        var writer = new RecordWriter(path, options.IdleDelay, () => RecordFile.Open(path, options, losses));
        try
        {
            await writer.ReadAsync(opened =>
            {
                opened.Sweep(now, options.ClockMayBeAhead);
                return true;
            });
        }
        catch (RecordStorageException error) when (options.MayOpenLater && SqliteFaults.IsInUse(error))
        {
            // Fault reports it until the file is open.
        }
        catch
        {
            await writer.CloseAsync();
            throw;
        }

        return new(writer, options, losses, warning);
    }

    ValueTask<IRecordStore> IRecordStorage.OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice, int slices) =>
        OpenAsync(rules, bounds, now, slice, slices);

    /// <exception cref="RecordStorageException">The file cannot be read, or is closed.</exception>
    internal async ValueTask<IRecordStore> OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice = 0, int slices = 1)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(bounds);
        ArgumentOutOfRangeException.ThrowIfNegative(slice);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(slice, slices);
        return await _writer.ReadAsync(file =>
        {
            var store = new SqliteRecordStore(_writer, rules, bounds, _options.MaxPending, Readable(file.Read(rules.Network, slice, slices)));
            store.Sweep(now);
            return store;
        });
    }

    /// <summary>Completes the requested commits, and closes the file.</summary>
    public async ValueTask DisposeAsync() => await _writer.CloseAsync();

    /// <summary>Takes a snapshot behind all commits requested so far.</summary>
    /// <exception cref="RecordStorageException">The file cannot be read, or is closed.</exception>
    internal Task<DatabaseSnapshot> TakeSnapshotAsync() => _writer.ReadAsync(file => file.Database.TakeSnapshot());

    /// <summary>Opens a store that loads no more than its bounds, and leaves the other records on disk.</summary>
    /// <exception cref="RecordStorageException">The file cannot be read, or is closed.</exception>
    internal async ValueTask<IRecordStore> OpenWithinBoundsAsync(RecordRules rules, StoreBounds bounds, int slice, int slices) =>
        await _writer.ReadAsync(file => new PartlyLoadedRecordStore(
            _writer, rules, bounds, _options.MaxPending, (slice, slices), Readable(file.Read(rules.Network, slice, slices))));

    private IEnumerable<ProvenRecord> Readable(IEnumerable<ProvenRecord?> rows)
    {
        var unreadable = 0;
        foreach (ProvenRecord? row in rows)
        {
            if (row is null)
                unreadable++;
            else
                yield return row;
        }

        Interlocked.Add(ref _unreadable, unreadable);
        StorageMetrics.CountUnreadable(unreadable);
    }
}

/// <summary>The write and error counters of a record file since it was opened.</summary>
/// <param name="Commits">Transactions; one may answer many <see cref="IRecordStore.CommitAsync"/>.</param>
/// <param name="Failures">The number of failed transactions. Their changes are retried.</param>
/// <param name="Written">Rows written or deleted.</param>
/// <param name="Unreadable">The number of rows that this version cannot read. They are deleted when they expire.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct StorageCounters(long Commits, long Failures, long Written, long Unreadable);
