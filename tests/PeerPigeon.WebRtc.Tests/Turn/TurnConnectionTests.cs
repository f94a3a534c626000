using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>The TCP connection to a TURN server that is busy, or that floods us.</summary>
public sealed class TurnConnectionTests : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public TurnConnectionTests()
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
    }

    public void Dispose() => _listener.Dispose();

    [Fact]
    public async Task Queued_messages_are_sent_on_dispose()
    {
        byte[] message = ChannelData(100);
        for (var round = 0; round < 100; round++)
        {
            var connection = new TurnConnection { CloseTimeout = Timeout.InfiniteTimeSpan };
            Task running = connection.RunAsync([(IPEndPoint)_listener.LocalEndPoint!], static _ => { }, static _ => { });
            using Socket server = await _listener.AcceptAsync().WaitAsync(Side.WaitLimit);
            connection.Send(message);
            Assert.Equal(message.Length, await ReadAsync(server, message.Length));

            for (var i = 0; i < 50; i++)
                connection.Send(message);
            connection.Dispose();

            Assert.Equal(50 * message.Length, await ReadAsync(server, int.MaxValue));
            server.Close();
            await running.WaitAsync(Side.WaitLimit);
        }
    }

    [Fact]
    public async Task Flooding_server_is_throttled_by_backpressure()
    {
        const int messages = 5_000;
        using var connection = new TurnConnection();
        int taken = 0, released = 0, most = 0;
        Task running = connection.RunAsync(
            [(IPEndPoint)_listener.LocalEndPoint!],
            _ => most = Math.Max(most, Interlocked.Increment(ref taken) - Volatile.Read(ref released)),
            static _ => { });
        using Socket server = await _listener.AcceptAsync().WaitAsync(Side.WaitLimit);
        byte[] flood = [.. Enumerable.Range(0, messages).SelectMany(_ => ChannelData(4))];
        Assert.Equal(flood.Length, await server.SendAsync(flood).WaitAsync(Side.WaitLimit));

        while (released < messages)
        {
            // The limit of unprocessed messages is reached; no more are read until one is processed.
            await Side.Settle(() => Volatile.Read(ref taken) == Math.Min(messages, released + TurnConnection.MaxUnprocessed));
            Interlocked.Increment(ref released);
            connection.OnProcessed();
        }

        Assert.Equal(TurnConnection.MaxUnprocessed, most);
        server.Close();
        await running.WaitAsync(Side.WaitLimit);
    }

    private static byte[] ChannelData(int bytes) => [0x40, 0, 0, (byte)bytes, .. new byte[bytes]];

    /// <summary>Reads this many bytes, or until the remote side closes.</summary>
    private static async Task<int> ReadAsync(Socket from, int most)
    {
        byte[] buffer = new byte[65_536];
        var read = 0;
        while (read < most)
        {
            int count = await from.ReceiveAsync(buffer).WaitAsync(Side.WaitLimit);
            if (count == 0)
                break;
            read += count;
        }

        return read;
    }
}
