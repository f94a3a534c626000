using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>A dedicated UDP socket to one TURN server, used while that server still holds a stale allocation for the endpoint's own port.</summary>
/// <param name="local">Where the endpoint is bound.</param>
internal sealed class TurnUdpTransport(IPAddress local) : ITurnTransport
{
    /// <summary>
    /// Datagrams that were read and may wait for <see cref="OnProcessed"/>; then nothing more is read, and the system drops further datagrams.
    /// </summary>
    private const int MaxUnprocessed = 256;

    private readonly SemaphoreSlim _receiveSlots = new(MaxUnprocessed);
    private readonly CancellationTokenSource _stop = new();
    private Socket? _socket;

    /// <inheritdoc />
    public async Task RunAsync(IPEndPoint[] server, Action<byte[]> onMessage, Action<string> ended)
    {
        try
        {
            _socket = new(server[0].AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
            DatagramSockets.IgnoreUnreachable(_socket);
            if (local.AddressFamily == server[0].AddressFamily)
                _socket.Bind(new IPEndPoint(local, 0));
            _socket.Connect(server[0]);
            await ReadAsync(_socket, onMessage);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            ended($"the dedicated UDP socket failed: {e.Message}");
        }
    }

    /// <inheritdoc />
    public void Send(ReadOnlySpan<byte> message) => _socket?.Send(message, SocketFlags.None, out _);

    /// <inheritdoc />
    public void OnProcessed() => _receiveSlots.Release();

    /// <inheritdoc />
    public void Dispose()
    {
        _stop.Cancel();
        _socket?.Dispose();
        _socket = null;
    }

    private async Task ReadAsync(Socket socket, Action<byte[]> onMessage)
    {
        byte[] buffer = new byte[65_536];
        while (true)
        {
            try
            {
                int count = await socket.ReceiveAsync(buffer, _stop.Token);
                await _receiveSlots.WaitAsync(_stop.Token);
                onMessage(buffer[..count]);
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset)
            {
                // The server's port is unreachable. The TURN client retransmits, and times out by itself.
            }
        }
    }
}
