using System.Buffers;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http.Features;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// The stream under a client's WebSocket. Reads report activity to the session, which is the only way to detect a pong. Writes, which are whole
/// control frames, go into the socket's send queue.
/// </summary>
/// <remarks>
/// .NET's WebSocket reads each message in two small parts, so this stream reads ahead into a buffer. While no data arrives it waits in a zero-byte
/// read, so that an idle connection holds no buffer.
/// </remarks>
internal sealed class UpgradedStream(Stream inner, WebSocketHubSocket socket) : Stream
{
    private const int ReadAhead = 16 * 1_024;

    private IHubSession? _session;
    private byte[]? _ahead;
    private int _start;
    private int _end;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Whether the last read filled the buffer, so that more data is probably waiting.</summary>
    public bool IsBacklogged => _end == ReadAhead;

    /// <summary>Sets the session that is notified of incoming bytes.</summary>
    public void Observe(IHubSession session) => _session = session;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _ahead is null ? FillAsync(buffer, cancellationToken) : new(Take(buffer.Span));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>.NET's WebSocket writes each frame in one call.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (socket.TrySendWhole(buffer.Span) != SendOutcome.Full)
            return ValueTask.CompletedTask;
        socket.Close((int)WebSocketCloseStatus.PolicyViolation, "Reads too slowly");
        return ValueTask.FromException(new WebSocketException("the client asks for pongs faster than it reads them"));
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private async ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _ = await inner.ReadAsync(Memory<byte>.Empty, cancellationToken);
        byte[] ahead = ArrayPool<byte>.Shared.Rent(ReadAhead);
        _start = 0;
        _end = 0;
        try
        {
            _end = await inner.ReadAsync(ahead, cancellationToken);
        }
        finally
        {
            if (_end == 0)
                ArrayPool<byte>.Shared.Return(ahead);
        }

        if (_end == 0)
            return 0;
        _session?.OnActivity();
        _ahead = ahead;
        return Take(buffer.Span);
    }

    private int Take(Span<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _end - _start);
        _ahead.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        if (_start == _end)
        {
            ArrayPool<byte>.Shared.Return(_ahead!);
            _ahead = null;
        }

        return count;
    }
}

/// <summary>Puts an <see cref="UpgradedStream"/> between the connection and the WebSocket, for HTTP/1.1 and for HTTP/2 alike.</summary>
internal sealed class WatchedUpgrade(IHttpUpgradeFeature? upgrade, IHttpExtendedConnectFeature? connect, WebSocketHubSocket socket)
    : IHttpUpgradeFeature, IHttpExtendedConnectFeature
{
    public UpgradedStream? Stream { get; private set; }

    public bool IsUpgradableRequest => upgrade is { IsUpgradableRequest: true };

    public bool IsExtendedConnect => connect is { IsExtendedConnect: true };

    public string? Protocol => connect?.Protocol;

    public async Task<Stream> UpgradeAsync() => Watch(await upgrade!.UpgradeAsync());

    public async ValueTask<Stream> AcceptAsync() => Watch(await connect!.AcceptAsync());

    private UpgradedStream Watch(Stream inner)
    {
        Inner = inner;
        return Stream = new UpgradedStream(inner, socket);
    }

    public Stream? Inner { get; private set; }
}
