using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>The sending side of a socket, on a fake connection that records what was written.</summary>
public sealed class HubSocketTests
{
    private readonly PendingBytes _total = new(long.MaxValue);
    private readonly Written _connection = new();

    [Fact]
    public void Ping_on_a_full_queue_drops_nothing()
    {
        WebSocketHubSocket socket = Socket(pendingBytes: 1_024);
        Assert.Equal(SendOutcome.Sent, socket.TrySend(new byte[900]));
        socket.Ping();
        socket.Ping();

        socket.Start(_connection);
        Assert.Equal(SendOutcome.Sent, socket.TrySend(new byte[900]));
        Assert.Equal([(1, 900), (9, 0), (1, 900)], _connection.Frames);
        Assert.Equal((0, 0), (socket.PendingBytes, _total.Bytes));

        socket.Ping();
        Assert.Equal((9, 0), _connection.Frames[^1]);
    }

    [Fact]
    public void Frame_of_any_length_is_accepted_only_on_an_empty_queue()
    {
        WebSocketHubSocket socket = Socket(pendingBytes: 1_024);
        socket.Ping();
        Assert.Equal(SendOutcome.Sent, socket.TrySend(new byte[1_024]));
        Assert.Equal(SendOutcome.Full, socket.TrySend(new byte[1]));
        socket.Close(1008, "Reads too slowly");
        Assert.Equal(SendOutcome.Closed, socket.TrySend(new byte[1]));

        socket.Start(_connection);
        Assert.Equal([(8, 18)], _connection.Frames);
        Assert.True(socket.Ended.IsCompletedSuccessfully);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Frames_sent_during_release_do_not_stay_counted_as_pending()
    {
        WebSocketHubSocket socket = Socket(pendingBytes: 1_024);
        Race.Run(
            30_000,
            _ => socket.TrySend(new byte[1]),
            _ => socket.Release(),
            _ =>
            {
                Assert.Equal(0, _total.Bytes);
                socket = Socket(pendingBytes: 1_024);
            });
    }

    [Fact]
    public void Unexpected_write_exception_ends_the_connection()
    {
        WebSocketHubSocket socket = Socket(pendingBytes: 1_024);
        socket.Start(new Broken());
        Assert.Equal(SendOutcome.Sent, socket.TrySend(new byte[1]));
        Assert.True(socket.Ended.IsCompletedSuccessfully);
        Assert.Equal(SendOutcome.Closed, socket.TrySend(new byte[1]));
        Assert.Equal(0, _total.Bytes);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Frames_sent_by_two_threads_at_once_are_all_written()
    {
        WebSocketHubSocket socket = Socket(pendingBytes: 1_024);
        socket.Start(_connection);
        Race.Run(
            30_000,
            _ => socket.TrySend(new byte[1]),
            _ => socket.TrySend(new byte[1]),
            round => Assert.Equal((2 * (round + 1), 0), (_connection.Count, (int)socket.PendingBytes)));
    }

    private WebSocketHubSocket Socket(int pendingBytes)
    {
        HubLimits limits = HubSettings.Default.Limits with { PendingBytes = pendingBytes };
        return new(new DefaultHttpContext(), limits, _total, TimeProvider.System, PipeScheduler.Inline);
    }

    private sealed class Broken : MemoryStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            ValueTask.FromException(new NotSupportedException("planted"));
    }

    /// <summary>Accepts every write at once. Tests write frames of at most 64 KiB, possibly several in one call.</summary>
    private sealed class Written : MemoryStream
    {
        public int Count { get; private set; }

        public List<(int Opcode, int Length)> Frames { get; } = [];

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            for (ReadOnlySpan<byte> rest = buffer.Span; !rest.IsEmpty;)
            {
                int length = rest[1], header = 2;
                if (length == 126)
                    (length, header) = ((rest[2] << 8) | rest[3], 4);
                if (Count++ < 100)
                    Frames.Add((rest[0] & 0x0F, length));
                rest = rest[(header + length)..];
            }

            return ValueTask.CompletedTask;
        }
    }
}
