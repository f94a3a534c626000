using System.Buffers;
using System.Net.Sockets;
using static System.Threading.Tasks.ConfigureAwaitOptions;

namespace PeerPigeon.Actors.Ports;

/// <summary>A TCP connection of an exposed or forwarded port. It copies to and from a stream, and passes on a half-close and a reset.</summary>
internal sealed class PortConnection : IDisposable
{
    private const int BufferBytes = 64 * 1024;

    // A program whose machine has lost power is noticed after two minutes.
    private const int KeepAliveSeconds = 60, KeepAliveIntervalSeconds = 10, KeepAliveProbes = 6;

    // For passing on what arrived before a break, if the other side reads.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ErrorPollInterval = TimeSpan.FromSeconds(5);

    private readonly Socket _socket;
    private readonly PortTraffic _traffic;
    private volatile bool _isSending, _hasSendFailed;

    /// <summary>Takes over a socket. Until its stream has ended cleanly, closing it is a reset, also if this process is killed.</summary>
    public PortConnection(Socket socket, PortTraffic traffic)
    {
        _socket = socket;
        _traffic = traffic;
        Configure(resetsOnClose: true);
        EnableKeepAlive();
    }

    /// <summary>Copies until both directions have ended.</summary>
    /// <returns>Why the stream broke; null if it did not, or only because a program reset its TCP connection, as many do.</returns>
    public async Task<string?> CopyAsync(ServiceStream stream)
    {
        using CancellationTokenSource ended = new();
        using CancellationTokenSource broken = new();
        Task download = DownloadAsync(stream, broken.Token);
        Task upload = UploadAsync(stream, ended.Token);
        Task both = Task.WhenAll(download, upload);
        Task vanished = WaitUntilVanishedAsync(upload, ended.Token);
        Task end = Task.WhenAny(both, stream.Tunnel.Ended, vanished);
        if (await Task.WhenAny(end, download) == download && download.Exception?.InnerException is SocketException)
        {
            // The upload may wait for a reader that in turn waits for the download.
            await both.WaitAsync(Grace, TimeProvider.System).ConfigureAwait(SuppressThrowing);
            AbortForReset(stream);
        }

        await end;
        await ended.CancelAsync();
        await vanished.ConfigureAwait(SuppressThrowing);
        if (stream.Tunnel.Error is not null)
            await both.WaitAsync(Grace, TimeProvider.System).ConfigureAwait(SuppressThrowing);
        if (stream.Tunnel.Error is not null || vanished.IsCompletedSuccessfully)
            await broken.CancelAsync();
        await both.ConfigureAwait(SuppressThrowing);

        // A program that has vanished after its half-close has sent all that it wanted to, so those bytes still end cleanly.
        if (!download.IsCompletedSuccessfully && !(download.IsCanceled && vanished.IsCompletedSuccessfully))
            AbortForReset(stream);
        Configure(resetsOnClose: stream.Tunnel.Error is not null);
        return stream.Tunnel.Error is { Code: not MeshErrors.Cancelled } error ? error.Message : null;
    }

    public void Dispose() => _socket.Dispose();

    private static void AbortForReset(ServiceStream stream) =>
        stream.Tunnel.Abort(new MeshException(MeshErrors.Cancelled, "the program at its end has reset the connection"), sendsQueued: true);

    private void Configure(bool resetsOnClose)
    {
        try
        {
            _socket.LingerState = new(resetsOnClose, seconds: 0);
            _socket.NoDelay = true;
        }
        catch (SocketException)
        {
            // macOS refuses options once the connection is reset.
        }
    }

    private void EnableKeepAlive()
    {
        try
        {
            _socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            _socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            _socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveIntervalSeconds);
            _socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
        }
        catch (SocketException)
        {
            // The connection is already reset, or the system keeps its own intervals.
        }
    }

    // After the program's half-close no receive is pending, so only a poll finds a reset or a failed keep-alive.
    private async Task WaitUntilVanishedAsync(Task upload, CancellationToken ended)
    {
        await upload.ConfigureAwait(SuppressThrowing);
        do
            await Task.Delay(ErrorPollInterval, TimeProvider.System, ended);
        while (_socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is 0);
    }

    private async Task UploadAsync(ServiceStream stream, CancellationToken ended)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await _socket.ReceiveAsync(buffer, ended) is > 0 and var length)
            {
                await stream.WriteAsync(buffer.AsMemory(0, length), ended);
                _traffic.OnSent(length);
            }

            // Unix reports a reset only once. If a send has taken the error, a receive looks like a clean end. Such a send is not blocked.
            while (_isSending && _socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite))
                await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, ended);
            if (_hasSendFailed)
                AbortForReset(stream);
            else
                stream.CompleteWrites();
        }
        catch (SocketException)
        {
            AbortForReset(stream);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task DownloadAsync(ServiceStream stream, CancellationToken broken)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await stream.ReadAsync(buffer, broken) is > 0 and var length)
            {
                _isSending = true;
                await _socket.SendAsync(buffer.AsMemory(0, length), broken);
                _isSending = false;
                _traffic.OnReceived(length);
            }

            _socket.Shutdown(SocketShutdown.Send);
        }
        finally
        {
            _hasSendFailed = _isSending;
            _isSending = false;
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
