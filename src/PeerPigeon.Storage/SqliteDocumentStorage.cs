using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The documents of a mesh in one SQLite file with a write-ahead log: <c>documents.db</c> of its state directory.</summary>
/// <remarks>The state directory's lock excludes other processes. The file is opened when documents are first used.</remarks>
internal sealed class SqliteDocumentStorage : IDocumentStorage, IIndexedDocumentStorage, IQueueStorage, IQueueArchive
{
    /// <summary>The file's name in a state directory.</summary>
    public const string FileName = "documents.db";

    private const double NearlyFull = 0.8, FullForKeys = 0.9;
    private const long LowSpaceBytes = 64 << 20;
    private const int CommitsPerSpaceCheck = 64;

    private readonly SemaphoreSlim _gate = new(1);
    private readonly Lock _fileLock = new();
    private readonly string _path;
    private readonly SqliteRecordOptions _options;
    private readonly ITimer _idle;
    private DocumentFile? _file;
    private bool _isClosed;
    private int _commits;
    private volatile bool _refusesKeys;
    private volatile Diagnosis? _fault, _loadFault, _shortage;

    private SqliteDocumentStorage(string path, SqliteRecordOptions options, Action<string> warn)
    {
        _path = path;
        _options = options;
        Losses = new(path, warn);
        _idle = TimeProvider.System.CreateTimer(_ => OnIdle(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The error of the last transaction, such as a full disk; null if it succeeded.</summary>
    public Diagnosis? Fault => _loadFault ?? _fault;

    /// <summary>A warning that the file or its disk is nearly full; otherwise null.</summary>
    internal Diagnosis? Shortage => _shortage;

    /// <inheritdoc cref="LossReport" />
    internal LossReport Losses { get; }

    /// <summary>Returns why an index with this many entries cannot be loaded, or null if it can.</summary>
    internal Func<long, Diagnosis?>? RefuseIndex { get; set; }

    /// <summary>Whether the disk reserve exists only while the file is open. A room may never be opened again.</summary>
    internal bool ReleasesReserve { get; set; }

    IQueueArchive IQueueStorage.Archive => this;

    string? IQueueArchive.KeyShortage =>
        _refusesKeys ? $"'{_path}' has reached nine tenths of its {_options.MaxFileBytes} bytes; raise dht.store.file-bytes" : null;

    /// <summary>Creates the storage. The file is opened on first use.</summary>
    /// <param name="file">The path of the file. Its directory must exist.</param>
    /// <param name="options">Flushing and bounds.</param>
    /// <param name="warn">Receives warnings, such as that the file was damaged and where the original is kept.</param>
    public static SqliteDocumentStorage Of(string file, SqliteRecordOptions options, Action<string> warn)
    {
        ArgumentException.ThrowIfNullOrEmpty(file);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(warn);
        return new(Path.GetFullPath(file), options, warn);
    }

    /// <inheritdoc />
    /// <exception cref="RecordStorageException">The file is inaccessible, has no space, or is from another program or a later version.</exception>
    public async ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network) => await UseAsync(file => Reading(() =>
    {
        IReadOnlyList<StoredEntry> found = file.Load(network, out int damaged);
        OnDamaged(damaged);
        return found;
    }));

    async ValueTask<IReadOnlyList<IndexedRow>> IIndexedDocumentStorage.LoadIndexAsync(NetworkName network)
    {
        try
        {
            IReadOnlyList<IndexedRow> rows = await UseAsync(file => Reading(() =>
            {
                _shortage = FindShortage(file);
                return RefuseIndex?.Invoke(file.Count(network)) is { } reason
                    ? throw new RecordStorageException(reason.WithPrefix($"'{_path}' is not loaded, because "))
                    : file.LoadIndex(network);
            }));
            _loadFault = null;
            return rows;
        }
        catch (RecordStorageException error)
        {
            _loadFault = error.Diagnosis;
            throw;
        }
    }

    async ValueTask<IReadOnlyList<IndexedRow>> IIndexedDocumentStorage.SearchIndexAsync(NetworkName network, Func<byte[], bool> matches) =>
        await UseAsync(file => Reading(() => file.LoadIndex(network, matches)));

    async ValueTask<IReadOnlyList<NetworkName>> IDocumentStorage.ListNetworksAsync() => await UseAsync(file => Reading(file.ListNetworks));

    StoredEntry? IIndexedDocumentStorage.Read(NetworkName network, ulong number) => ReadNow(file =>
    {
        StoredEntry? found = file.Read(network, number, out bool isDamaged);
        OnDamaged(isDamaged ? 1 : 0);
        return found;
    });

    IReadOnlyDictionary<ulong, ProvenEntry> IIndexedDocumentStorage.ReadEntries(NetworkName network, IReadOnlyCollection<ulong> numbers) =>
        ReadNow(file => file.ReadEntries(network, numbers));

    async ValueTask<IReadOnlyList<NetworkName>> IQueueStorage.ListQueuesAsync() => await UseAsync(file => Reading(file.Queue.ListNetworks));

    async ValueTask<IReadOnlyList<QueueRow>> IQueueStorage.LoadQueueAsync(NetworkName network) =>
        await UseAsync(file => Reading(() => ReadQueuePage(file, network, after: long.MinValue)));

    IReadOnlyList<QueueRow> IQueueStorage.ReadQueuePage(NetworkName network, long after) => ReadNow(file => ReadQueuePage(file, network, after));

    byte[]? IQueueStorage.ReadQueueHead(NetworkName network, long number) => ReadNow(file => file.Queue.ReadHead(network, number));

    byte[]? IQueueStorage.ReadQueueBody(NetworkName network, long number) => ReadNow(file => file.Queue.ReadBody(network, number));

    // It blocks, like the reads: the durable actor runs on a disk thread, and two thread switches cost more than a small commit.
    ValueTask<string?> IQueueStorage.WriteQueueAsync(
        NetworkName network, IReadOnlyList<QueueRow> changes, bool mayUseReserve, IReadOnlyList<ArchiveBlock>? blocks) =>
        new(Commit(file => file.Write(() => file.Queue.Commit(network, changes, blocks), mayUseReserve), changes.Count));

    long IQueueArchive.ReadLastBlockNumber(NetworkName network) => ReadNow(file => file.Queue.Archive.ReadLastNumber(network));

    IReadOnlyList<ArchiveBlock> IQueueArchive.ListOldestBlocks(NetworkName network, int limit) =>
        ReadNow(file => file.Queue.Archive.ListOldest(network, limit));

    IReadOnlyList<ArchiveBlock> IQueueArchive.ReadBlocks(NetworkName network, long after, int limit) =>
        ReadNow(file => file.Queue.Archive.ReadAfter(network, after, limit));

    IReadOnlyList<ArchiveBlock> IQueueArchive.FindBlocks(NetworkName network, long tag) => ReadNow(file =>
    {
        IReadOnlyList<ArchiveBlock> found = file.Queue.Archive.Find(network, tag, out long? damaged);
        return damaged is { } block ? throw DropDamagedTag(file, network, tag, block) : found;
    });

    async ValueTask<IReadOnlyList<ulong>> IIndexedDocumentStorage.FindDamagedAsync(NetworkName network)
    {
        List<ulong> damaged = [];
        for (long? next = long.MinValue; next is { } from;)
            next = await UseAsync(file => Reading(() => file.Check(network, from, damaged)));
        return damaged;
    }

    /// <inheritdoc />
    public ValueTask<string?> WriteAsync(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        return new(InOrderAsync(() => Commit(file => file.Write(network, changes), changes.Count)));
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await _gate.WaitAsync();
        try
        {
            lock (_fileLock)
            {
                bool releasesReserve = ReleasesReserve && !_isClosed;
                _isClosed = true;
                _idle.Dispose();
                Losses.Flush();
                _file?.Dispose();
                _file = null;
                if (releasesReserve)
                    new DiskReserve(DiskReserve.PathOf(_path)).Release();
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Takes a snapshot behind all commits requested so far.</summary>
    /// <exception cref="RecordStorageException">The file cannot be read, or is closed.</exception>
    internal Task<DatabaseSnapshot> TakeSnapshotAsync() => UseAsync(file => Reading(file.Database.TakeSnapshot));

    private string? Commit(Action<DocumentFile> write, int rows)
    {
        try
        {
            _ = Use(file =>
            {
                _idle.Change(_options.IdleDelay, Timeout.InfiniteTimeSpan);
                write(file);
                if (_shortage is not null || ++_commits % CommitsPerSpaceCheck == 0 || rows > CommitsPerSpaceCheck)
                    _shortage = FindShortage(file);
                return true;
            });
            _fault = null;
            return null;
        }
        catch (RecordStorageException error)
        {
            return Report(error.Diagnosis);
        }
        catch (Exception error)
        {
            // Catch everything: the caller expects an error message, not an exception.
            return Report(SqliteFaults.Refused(_path, error));
        }
    }

    /// <summary>The networks that have entries in a file which is not in use. A missing file is not created.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    internal static IReadOnlyList<NetworkName> ListNetworksIn(string file)
    {
        if (!File.Exists(file))
            return [];
        SqliteDocumentStorage storage = new(file, new(), static _ => { });
        try
        {
            return storage.ReadNow(open => open.ListNetworks());
        }
        finally
        {
            storage._idle.Dispose();
            storage._file?.Dispose();
        }
    }

    // Takes only the file's own lock: the gate may be held by a task that waits for the thread of this caller.
    private T ReadNow<T>(Func<DocumentFile, T> read)
    {
        try
        {
            lock (_fileLock)
                return Reading(() => read(Open()));
        }
        catch (RecordStorageException error)
        {
            throw new IOException(Report(error.Diagnosis), error);
        }
    }

    private T Use<T>(Func<DocumentFile, T> use)
    {
        lock (_fileLock)
            return use(Open());
    }

    private Task<T> UseAsync<T>(Func<DocumentFile, T> use) => InOrderAsync(() => Use(use));

    // Runs on the thread pool, because disk I/O can block.
    private async Task<T> InOrderAsync<T>(Func<T> work)
    {
        await _gate.WaitAsync();
        try
        {
            return await Task.Run(work);
        }
        finally
        {
            _gate.Release();
        }
    }

    private T Reading<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is not RecordStorageException)
        {
            throw SqliteFaults.Unusable(_path, error);
        }
    }

    private void OnDamaged(int rows)
    {
        StorageMetrics.CountUnreadable(rows);
        if (rows > 0)
            Losses.Add($"'{_path}' has damaged rows, which are dropped and fetched again from other members; what only this peer had may be lost");
    }

    private IReadOnlyList<QueueRow> ReadQueuePage(DocumentFile file, NetworkName network, long after)
    {
        IReadOnlyList<QueueRow> rows = file.Queue.Load(network, after);
        if (rows.Where(row => row.Head is []).ToArray() is { Length: > 0 } damaged)
            DropDamagedHeads(file, network, damaged);
        return rows;
    }

    // The mesh deletes only those of its home network. The others would be reported again at every start.
    private void DropDamagedHeads(DocumentFile file, NetworkName network, QueueRow[] damaged)
    {
        Losses.Add(QueueTables.DescribeLostHeads(_path));
        try
        {
            file.Write(() => file.Queue.Commit(network, damaged), mayUseReserve: true);
        }
        catch (Exception error) when (error is SqliteException or IOException)
        {
            // The other rows must still load.
        }
    }

    // The lookup fails once, with a lasting report. Otherwise its key could never be used again.
    private RecordStorageException DropDamagedTag(DocumentFile file, NetworkName network, long tag, long block)
    {
        string loss = ArchiveTables.DescribeLostKeys(_path);
        StorageMetrics.CountUnreadable(1);
        Losses.Add(loss, mustPersist: true);
        file.Write(() => file.Queue.Archive.DropTag(network, tag, block), mayUseReserve: true);
        return new RecordStorageException(loss);
    }

    private void OnIdle()
    {
        lock (_fileLock)
        {
            if (_file is not { Database: var database })
                return;
            database.OnIdle();
            _file.Queue.ClearCaches();
            Losses.Flush();
            if (database.HasChanges)
                _idle.Change(_options.IdleDelay, Timeout.InfiniteTimeSpan);      // a backup is being read
        }
    }

    /// <returns>Its text.</returns>
    private string Report(Diagnosis fault)
    {
        _fault = fault;
        return fault.ToString();
    }

    private Diagnosis? FindShortage(DocumentFile file)
    {
        try
        {
            double fill = file.Fill;
            _refusesKeys = fill >= FullForKeys;
            if (fill >= NearlyFull)
            {
                return new(
                    $"'{_path}' has nearly reached its limit", "delete documents, use fewer deduplication keys, or raise dht.store.file-bytes");
            }


            bool isDiskLow = DiskSpace.AvailableIn(Path.GetDirectoryName(_path)!) < LowSpaceBytes;
            return isDiskLow ? new($"the disk of '{_path}' has less than 64 MiB free", "free some space") : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SqliteException)
        {
            return null;      // the next write reports what is wrong with the disk
        }
    }

    private DocumentFile Open()
    {
        if (_isClosed)
            throw new RecordStorageException($"'{_path}' is closed");
        if (_file is not null)
            return _file;
        try
        {
            _file = DocumentFile.Open(_path, _options, Losses);
            _fault = null;
            if (ReleasesReserve)
                _file.RestoreReserve();
            return _file;
        }
        catch (RecordStorageException error)
        {
            _fault = error.Diagnosis;
            throw;
        }
    }
}
