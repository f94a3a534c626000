using System.Buffers;

namespace PeerPigeon.Transport;

/// <summary>
/// A buffering stream under a WebSocket that reduces system calls. The WebSocket flushes every frame and reads every header separately; this stream
/// writes small frames together and serves many frames from one read.
/// </summary>
/// <remarks>
/// The WebSocket serialises its writes, pings included. While <see cref="DeferFlush"/> is set, flushes are ignored; the caller must then send another
/// frame, whose flush writes everything. Disposing Kestrel's stream does not end a pending read; aborting its request does.
/// </remarks>
internal sealed class CoalescingStream(Stream inner, Action? abort) : Stream
{
    private const int ReadBufferBytes = 16 * 1024;
    private const int WriteBufferBytes = 64 * 1024;
    private const int BytesPerYield = 64 * 1024;

    private const byte FinalBinaryFrame = 0x82;
    private const byte FinalFlag = 0x80;

    private readonly byte[] _read = GC.AllocateUninitializedArray<byte>(ReadBufferBytes);
    private byte[]? _write;
    private int _readStart;
    private int _readEnd;
    private int _readSinceYield;
    private int _held;
    private volatile bool _deferFlush;
    private volatile bool _isOver;
    private volatile ControlFrame _nextControl;

    public bool DeferFlush
    {
        get => _deferFlush;
        set => _deferFlush = value;
    }

    /// <summary>Is notified of every read. The WebSocket does not report pings and pongs.</summary>
    public SocketKeepAlive? KeepAlive { get; set; }

    /// <summary>
    /// Turns the next binary message, which must be empty, into a control frame. .NET's WebSocket cannot send one on demand, and this way it
    /// still orders the frame among its own.
    /// </summary>
    public void TurnNextMessageInto(ControlFrame frame) => _nextControl = frame;

    /// <summary>Marks the closing handshake as complete, so that disposing closes gracefully and written data is still sent.</summary>
    public void Finish() => _isOver = true;

    /// <summary>Aborts the connection in any state.</summary>
    public void Abort()
    {
        _isOver = true;
        try
        {
            abort?.Invoke();
        }
        catch (ObjectDisposedException)
        {
            // The request and its connection have already ended; a timer may fire that late.
        }

        Dispose();
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_readEnd > _readStart)
            return new(TakeBuffered(buffer));
        return buffer.Length >= ReadBufferBytes ? ReadWithYieldAsync(buffer, cancellationToken) : FillAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Length > WriteBufferBytes - _held)
            return WriteThroughAsync(buffer, cancellationToken);
        _write ??= ArrayPool<byte>.Shared.Rent(WriteBufferBytes);
        buffer.Span.CopyTo(_write.AsSpan(_held));
        if (_nextControl != ControlFrame.None && buffer.Span is [FinalBinaryFrame, ..])
        {
            _write[_held] = (byte)(FinalFlag | (byte)_nextControl);
            _nextControl = ControlFrame.None;
        }

        _held += buffer.Length;
        return ValueTask.CompletedTask;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        _deferFlush || _held == 0 ? Task.CompletedTask : FlushHeldAsync(cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("asynchronous only");

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException("asynchronous only");

    public override void Flush() => throw new NotSupportedException("asynchronous only");

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    // The write buffer is not given back here: a write may still be using it. It then goes to the collector.
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            if (!_isOver)
                abort?.Invoke();
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    private int TakeBuffered(Memory<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _readEnd - _readStart);
        _read.AsSpan(_readStart, count).CopyTo(buffer.Span);
        _readStart += count;
        return count;
    }

    private async ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _readStart = 0;
        _readEnd = 0;
        _readEnd = await ReadWithYieldAsync(_read, cancellationToken);
        return TakeBuffered(buffer);
    }

    // A busy socket always completes synchronously, and its thread may serve other sockets too, so yield regularly. Count bytes, not messages: the
    // WebSocket consumes any number of pongs and empty fragments without surfacing them.
    private async ValueTask<int> ReadWithYieldAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_readSinceYield >= BytesPerYield)
        {
            _readSinceYield = 0;
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        int count = await inner.ReadAsync(buffer, cancellationToken);
        _readSinceYield += count;
        KeepAlive?.OnReceived(count);
        return count;
    }

    private async ValueTask WriteThroughAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_held > 0)
            await FlushHeldAsync(cancellationToken);
        if (buffer.Length > WriteBufferBytes / 2)
        {
            await inner.WriteAsync(buffer, cancellationToken);
            await inner.FlushAsync(cancellationToken);
        }
        else
        {
            await WriteAsync(buffer, cancellationToken);
        }
    }

    private async Task FlushHeldAsync(CancellationToken cancellationToken)
    {
        byte[] held = _write!;
        int count = _held;
        _write = null;
        _held = 0;
        await inner.WriteAsync(held.AsMemory(0, count), cancellationToken);
        await inner.FlushAsync(cancellationToken);
        ArrayPool<byte>.Shared.Return(held);
    }
}
