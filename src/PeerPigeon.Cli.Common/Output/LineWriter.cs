using System.Diagnostics;
using System.Text;

namespace PeerPigeon.Cli.Output;

/// <summary>Writes whole lines, in call order, to a stream that may be slow.</summary>
/// <remarks>
/// Callers block while more than <see cref="MaxPendingChars"/> are queued, so a slow reader applies backpressure to the mesh and no line is lost. A
/// dedicated thread does the writing, because pipe writes block. An isolated line is written on the caller's thread if the stream has room, because
/// waking the thread would take longer.
/// </remarks>
internal sealed class LineWriter : IAsyncDisposable
{
    /// <summary>The maximum number of queued characters. A higher value absorbs larger bursts without slowing links down.</summary>
    public const int MaxPendingChars = 8_000_000;

    /// <summary>How long <see cref="DrainAsync"/> waits for the stream to take another line.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    // A writable pipe accepts this many bytes without blocking (PIPE_BUF on Linux).
    private const int BytesWithoutBlocking = 4096;

    // Lines that arrive faster than this go to the writer thread, which batches them.
    private static readonly TimeSpan BatchWindow = TimeSpan.FromMilliseconds(0.2);

    // How long the end of the program waits for a reader that has stopped reading.
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly TextWriter _output;
    private readonly int _maxPendingChars;
    private readonly Func<bool>? _hasRoom;
    private readonly object _gate = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Queue<string> _queue = new();
    private TaskCompletionSource? _flushed;
    private long _pendingChars;
    private long _waits;
    private long _dequeued;
    private long _lastWritten;
    private bool _isWriting;
    private bool _closed;

    /// <param name="output">The target stream.</param>
    /// <param name="maxPendingChars">The maximum number of queued characters.</param>
    /// <param name="hasRoom">Returns whether the stream accepts 4 KiB without blocking; null if that is unknown.</param>
    public LineWriter(TextWriter output, int maxPendingChars = MaxPendingChars, Func<bool>? hasRoom = null)
    {
        _output = output;
        _maxPendingChars = maxPendingChars;
        _hasRoom = hasRoom;
        new Thread(Run) { IsBackground = true, Name = "pigeon-output" }.Start();
    }

    /// <summary>Completes when the writer is closed, and faults if the reader closes the stream.</summary>
    public Task Ended => _ended.Task;

    /// <summary>How often a caller had to wait for the reader.</summary>
    public long Waits => Interlocked.Read(ref _waits);

    /// <summary>Whether half of the queue is free, so that callers will not have to wait for a while.</summary>
    public bool HasRoom => Volatile.Read(ref _pendingChars) < _maxPendingChars / 2;

    private bool HasWork => _queue.Count > 0 || _flushed is not null;

    /// <summary>Writes or queues one line. After the end it does nothing.</summary>
    public void Write(string line)
    {
        lock (_gate)
        {
            if (_pendingChars >= _maxPendingChars && !_closed)
                Interlocked.Increment(ref _waits);
            while (_pendingChars >= _maxPendingChars && !_closed)
                Monitor.Wait(_gate);
            if (_closed)
                return;
            if (!CanWriteNow(line))
            {
                _queue.Enqueue(line);
                _pendingChars += line.Length + 1;
                Monitor.PulseAll(_gate);
                return;
            }

            _isWriting = true;
        }

        WriteNow(line);
    }

    /// <summary>Completes when the stream has taken all earlier lines. If it never does, only <paramref name="stop"/> ends the wait.</summary>
    public Task FlushAsync(CancellationToken stop)
    {
        lock (_gate)
        {
            if (_closed)
                return Task.Delay(Timeout.Infinite, stop);
            _flushed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            Monitor.PulseAll(_gate);
            return _flushed.Task.WaitAsync(stop);
        }
    }

    /// <summary>Closes the writer, and waits for the queue to be flushed for as long as the reader makes progress.</summary>
    /// <returns>False if the reader stalled, so that lines remain unwritten.</returns>
    public async Task<bool> DrainAsync(TimeProvider time, CancellationToken stop)
    {
        Close();
        long before;
        do
        {
            before = Interlocked.Read(ref _dequeued);
            await Ended.WaitAsync(StallTimeout, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Ended.IsCompleted)
                return true;
            stop.ThrowIfCancellationRequested();
        }
        while (Interlocked.Read(ref _dequeued) != before);

        return false;
    }

    /// <summary>Releases blocked callers, and waits up to one second for the queue to be flushed.</summary>
    public async ValueTask DisposeAsync()
    {
        Close();
        await Ended.WaitAsync(FlushTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Close()
    {
        lock (_gate)
        {
            _closed = true;
            Monitor.PulseAll(_gate);
        }
    }

    private bool CanWriteNow(string line) =>
        _hasRoom is not null && !_isWriting && _queue.Count == 0 && Stopwatch.GetElapsedTime(_lastWritten) > BatchWindow
        && Encoding.UTF8.GetByteCount(line) < BytesWithoutBlocking && _hasRoom();

    private void WriteNow(string line)
    {
        try
        {
            _output.Write(line);
            _output.Write('\n');
            _output.Flush();
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            _ended.TrySetException(gone);
            Close();
        }
        finally
        {
            EndWriting();
        }
    }

    private void EndWriting()
    {
        lock (_gate)
        {
            _isWriting = false;
            _lastWritten = Stopwatch.GetTimestamp();
            if (HasWork || _closed)
                Monitor.PulseAll(_gate);
        }
    }

    private void Run()
    {
        try
        {
            Queue<string> batch = new();
            while (TakeBatch(ref batch, out TaskCompletionSource? flushed))
            {
                while (batch.TryDequeue(out string? line))
                {
                    Interlocked.Increment(ref _dequeued);
                    _output.Write(line);
                    _output.Write('\n');
                }

                _output.Flush();
                flushed?.SetResult();
                EndWriting();
            }

            _ended.TrySetResult();
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            Close();
            _ended.TrySetException(gone);
        }
    }

    private bool TakeBatch(ref Queue<string> batch, out TaskCompletionSource? flushed)
    {
        lock (_gate)
        {
            while (_isWriting || (!HasWork && !_closed))
                Monitor.Wait(_gate);
            _isWriting = HasWork;
            flushed = _flushed;
            _flushed = null;
            (_queue, batch) = (batch, _queue);
            _pendingChars = 0;
            Monitor.PulseAll(_gate);
            return _isWriting;
        }
    }
}
