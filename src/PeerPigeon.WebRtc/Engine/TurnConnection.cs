using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Threading.Channels;

namespace PeerPigeon.WebRtc;

/// <summary>The TCP or TLS connection to a TURN server, with asynchronous read and write loops.</summary>
/// <param name="tlsHost">The name that the server's certificate must be valid for; null for plain TCP.</param>
internal sealed class TurnConnection(string? tlsHost = null) : ITurnTransport
{
    /// <summary>Messages that may wait to be written; more are dropped, as UDP would.</summary>
    private const int MaxWaiting = 256;

    /// <summary>Messages that were read and may wait for <see cref="OnProcessed"/>; then nothing more is read, and the server has to wait.</summary>
    public const int MaxUnprocessed = 256;

    private readonly Channel<byte[]> _outgoing = Channel.CreateBounded<byte[]>(new BoundedChannelOptions(MaxWaiting) { SingleReader = true });
    private readonly SemaphoreSlim _receiveSlots = new(MaxUnprocessed);
    private readonly CancellationTokenSource _stop = new();
    private volatile bool _isConnected;
    private volatile bool _isEnding;

    /// <summary>
    /// The timeout for sending the final messages and for the server's close. Without those messages, remote peers would think we are still
    /// connected.
    /// </summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <inheritdoc />
    public async Task RunAsync(IPEndPoint[] server, Action<byte[]> onMessage, Action<string> ended)
    {
        Task reading = Task.CompletedTask, writing = Task.CompletedTask;
        Socket? socket = null;
        Stream? stream = null;
        try
        {
            socket = await TcpDialer.ConnectAsync(server, _stop.Token);
            stream = new NetworkStream(socket);
            if (tlsHost is not null)
            {
                var tls = new SslStream(stream);
                stream = tls;
                await tls.AuthenticateAsClientAsync(new() { TargetHost = tlsHost }, _stop.Token);
            }

            _isConnected = true;
            reading = ReadAsync(stream, onMessage);
            writing = WriteAsync(stream, socket);
            await await Task.WhenAny(reading, writing);
            // The writer ends when everything is written. Closing with unread data would reset the connection and could discard the final messages.
            if (_isEnding && !reading.IsCompleted)
                await reading;
            ended("closed the connection");
        }
        catch (AuthenticationException e)
        {
            ended($"no TLS connection: {e.Message.TrimEnd('.')}; check that its certificate is for {tlsHost}, and that this machine trusts it");
        }
        catch (Exception e)
            when (e is SocketException or IOException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            ended($"no TCP connection: {e.Message}");
        }
        finally
        {
            _outgoing.Writer.TryComplete();
            await _stop.CancelAsync();
            socket?.Dispose();
            await Task.WhenAll(reading, writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stream is not null)
                await stream.DisposeAsync();
        }
    }

    /// <inheritdoc />
    public void Send(ReadOnlySpan<byte> message) => _outgoing.Writer.TryWrite(message.ToArray());

    /// <inheritdoc />
    public void OnProcessed() => _receiveSlots.Release();

    /// <summary>Sends the queued messages and closes, within <see cref="CloseTimeout"/>.</summary>
    public void Dispose()
    {
        if (_isEnding)
            return;
        _isEnding = true;
        _outgoing.Writer.TryComplete();
        _receiveSlots.Release();   // unblocks a waiting reader, so that it reads to the end
        if (_isConnected)
            _stop.CancelAfter(CloseTimeout);
        else
            _stop.Cancel();
    }

    private async Task ReadAsync(Stream connection, Action<byte[]> onMessage)
    {
        var stream = new TurnStream();
        while (true)
        {
            int count = await connection.ReadAsync(stream.GetReadBuffer(), _stop.Token);
            if (count == 0)
                return;
            stream.Advance(count);
            while (TryTake(stream, out byte[]? message))
            {
                if (_isEnding)
                    continue;
                await _receiveSlots.WaitAsync(_stop.Token);
                onMessage(message);
            }
        }
    }

    private static bool TryTake(TurnStream stream, [NotNullWhen(true)] out byte[]? message)
    {
        message = stream.TryTake(out Span<byte> bytes) ? bytes.ToArray() : null;
        return message is not null;
    }

    private async Task WriteAsync(Stream connection, Socket socket)
    {
        await foreach (byte[] message in _outgoing.Reader.ReadAllAsync(_stop.Token))
            await connection.WriteAsync(message, _stop.Token);
        if (connection is SslStream tls)
            await tls.ShutdownAsync();
        socket.Shutdown(SocketShutdown.Send);
    }
}
