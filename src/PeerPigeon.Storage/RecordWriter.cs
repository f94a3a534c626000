using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The dedicated thread for all I/O on the record file. Commits requested during a write are grouped into the next transaction.</summary>
internal sealed class RecordWriter
{
    private readonly object _gate = new();      // a monitor: the thread waits on it for work
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _path;
    private readonly TimeSpan _idleDelay;
    private List<PendingChanges> _ready = [];
    private List<Action<RecordFile>> _reads = [];
    private bool _isClosing;

    private long _commits, _failures, _written;
    private volatile string? _fault;

    public RecordWriter(string path, TimeSpan idleDelay) => (_path, _idleDelay) = (path, idleDelay);

    /// <summary>The error of the last transaction, such as a full disk; null if it succeeded.</summary>
    public string? Fault => _fault;

    public long Commits => Interlocked.Read(ref _commits);

    public long Failures => Interlocked.Read(ref _failures);

    public long Written => Interlocked.Read(ref _written);

    /// <summary>Starts the thread, which opens the file.</summary>
    public Task StartAsync(Func<RecordFile> open)
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() => Run(open, opened)) { IsBackground = true, Name = "pigeon-records" }.Start();
        return opened.Task;
    }

    /// <summary>Queues the changes for the next transaction; false if the writer is closing.</summary>
    public bool TryEnlist(PendingChanges changes)
    {
        lock (_gate)
        {
            if (_isClosing)
                return false;
            _ready.Add(changes);
            Monitor.Pulse(_gate);
            return true;
        }
    }

    /// <summary>Queues a read behind all commits requested so far.</summary>
    public Task<T> ReadAsync<T>(Func<RecordFile, T> read)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_isClosing)
                return Task.FromException<T>(Closed());
            _reads.Add(file => Complete(result, read, file));
            Monitor.Pulse(_gate);
            return result.Task;
        }
    }

    /// <summary>Completes the requested commits, and closes the file.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _isClosing = true;
            Monitor.Pulse(_gate);
        }

        return _ended.Task;
    }

    public RecordStorageException Closed() => new($"'{_path}' is closed");

    private void Run(Func<RecordFile> open, TaskCompletionSource opened)
    {
        RecordFile file;
        try
        {
            file = open();
            opened.SetResult();
        }
        catch (Exception error)
        {
            lock (_gate)
                _isClosing = true;
            opened.SetException(error);
            _ended.SetResult();
            return;
        }

        while (TryNext(file.Database.HasChanges ? _idleDelay : Timeout.InfiniteTimeSpan, out var ready, out var reads))
        {
            if (ready.Count + reads.Count == 0)
                file.Database.OnIdle();
            if (ready.Count > 0)
                Write(file, ready);
            foreach (Action<RecordFile> read in reads)
                read(file);
        }

        Close(file);
        _ended.SetResult();
    }

    // Acknowledged data is already in the file or its log. A disk error now must neither crash the process nor block callers waiting for the close.
    private void Close(RecordFile file)
    {
        try
        {
            file.Dispose();
        }
        catch (Exception fault)
        {
            _fault = SqliteFaults.NotWritten(_path, fault);
        }
    }

    // Returns empty lists after the timeout, and false when the writer is closing and has nothing left to do.
    private bool TryNext(TimeSpan timeout, out List<PendingChanges> ready, out List<Action<RecordFile>> reads)
    {
        lock (_gate)
        {
            if (_ready.Count + _reads.Count == 0 && !_isClosing)
                Monitor.Wait(_gate, timeout);
            (ready, _ready) = (_ready, []);
            (reads, _reads) = (_reads, []);
            return ready.Count + reads.Count > 0 || !_isClosing;
        }
    }

    private void Write(RecordFile file, List<PendingChanges> ready)
    {
        var taken = new IReadOnlyDictionary<DhtKey, ProvenRecord?>[ready.Count];
        List<RecordChange> all = [];
        for (var i = 0; i < ready.Count; i++)
        {
            taken[i] = ready[i].Take();
            foreach ((DhtKey key, ProvenRecord? record) in taken[i])
                all.Add(new(key, record));
        }

        string? error = null;
        try
        {
            file.Write(all);
            Interlocked.Increment(ref _commits);
            Interlocked.Add(ref _written, all.Count);
            StorageMetrics.CountCommit(all.Count);
            _fault = null;
        }
        catch (Exception fault)
        {
            // Catch everything: a caller is waiting, and an unhandled exception on this thread would crash the process.
            Interlocked.Increment(ref _failures);
            StorageMetrics.CountFailure();
            _fault = error = SqliteFaults.NotWritten(_path, fault);
        }

        for (var i = 0; i < ready.Count; i++)
            ready[i].Finish(taken[i], error);
    }

    private void Complete<T>(TaskCompletionSource<T> result, Func<RecordFile, T> read, RecordFile file)
    {
        try
        {
            result.SetResult(read(file));
        }
        catch (Exception error)
        {
            result.SetException(SqliteFaults.Unusable(_path, error));
        }
    }
}
