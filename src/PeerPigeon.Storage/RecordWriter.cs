using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>Runs all I/O on the record file, one step at a time. Commits requested during a write are grouped into the next transaction.</summary>
internal sealed class RecordWriter
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _path;
    private readonly TimeSpan _idleDelay;
    private readonly Func<RecordFile> _open;
    private readonly ITimer _idleTimer;
    private RecordFile? _file;
    private List<PendingChanges> _ready = [];
    private List<Read> _reads = [];
    private bool _isClosing;
    private bool _isScheduled;

    private long _commits, _failures, _written;
    private volatile Diagnosis? _fault;

    /// <summary>Each read tries to open the file, until one succeeds.</summary>
    public RecordWriter(string path, TimeSpan idleDelay, Func<RecordFile> open)
    {
        _path = path;
        _idleDelay = idleDelay;
        _open = open;
        _idleTimer = TimeProvider.System.CreateTimer(_ => OnIdle(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The error of the last transaction, such as a full disk; null if it succeeded.</summary>
    public Diagnosis? Fault => _fault;

    public long Commits => Interlocked.Read(ref _commits);

    public long Failures => Interlocked.Read(ref _failures);

    public long Written => Interlocked.Read(ref _written);

    /// <summary>Queues the changes for the next transaction; false if the writer is closing.</summary>
    public bool TryEnlist(PendingChanges changes)
    {
        lock (_gate)
        {
            if (_isClosing)
                return false;
            _ready.Add(changes);
            Schedule();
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
            _reads.Add(new(file => Complete(result, read, file), result.SetException));
            Schedule();
            return result.Task;
        }
    }

    /// <summary>Completes the requested commits, and closes the file.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _isClosing = true;
            Schedule();
        }

        return _ended.Task;
    }

    public RecordStorageException Closed() => new($"'{_path}' is closed");

    private void OnIdle()
    {
        lock (_gate)
            Schedule();
    }

    private void Schedule()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        DiskThreads.Run(RunStep);
    }

    // Each step goes to the back of the queue, so that a busy file cannot starve other files.
    private void RunStep()
    {
        if (!TryNext(out List<PendingChanges> ready, out List<Read> reads))
        {
            _idleTimer.Dispose();
            if (_file is not null)
                Close(_file);
            _ended.SetResult();
            return;
        }

        // Changes come from a store, which a read has created, so the file is open if there are any.
        _file ??= TryOpen(reads);
        if (_file is { } file)
        {
            if (ready.Count + reads.Count == 0)
                file.Database.OnIdle();
            if (ready.Count > 0)
                Write(file, ready);
            reads.ForEach(read => read.Run(file));
        }

        lock (_gate)
        {
            _isScheduled = false;
            _idleTimer.Change(_file?.Database.HasChanges == true ? _idleDelay : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            if (_ready.Count + _reads.Count > 0 || _isClosing)
                Schedule();
        }
    }

    private RecordFile? TryOpen(List<Read> reads)
    {
        try
        {
            RecordFile file = _open();
            _fault = null;
            return file;
        }
        catch (Exception error)
        {
            _fault = (error as RecordStorageException)?.Diagnosis ?? new(error.Message);
            reads.ForEach(read => read.Fail(error));
            return null;
        }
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

    // Returns empty lists for the idle timer, and false when the writer is closing and has nothing left to do.
    private bool TryNext(out List<PendingChanges> ready, out List<Read> reads)
    {
        lock (_gate)
        {
            ready = _ready;
            _ready = [];
            reads = _reads;
            _reads = [];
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
            _fault = SqliteFaults.NotWritten(_path, fault);
            error = _fault.ToString();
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

    private sealed record Read(Action<RecordFile> Run, Action<Exception> Fail);
}
