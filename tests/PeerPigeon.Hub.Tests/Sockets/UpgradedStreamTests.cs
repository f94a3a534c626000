using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Hub.Tests;

/// <summary>The reading side of a connection, below the WebSocket layer.</summary>
public sealed class UpgradedStreamTests
{
    [Fact]
    public async Task Available_bytes_are_read_ahead_and_returned_in_any_chunk_size()
    {
        byte[] sent = [.. Enumerable.Range(0, 40_000).Select(i => (byte)(i * 31))];
        var connection = new Connection(sent);
        var session = new Session();
        HubLimits limits = HubSettings.Default.Limits;
        var socket = new WebSocketHubSocket(
            new DefaultHttpContext(), limits, new PendingBytes(long.MaxValue), TimeProvider.System, PipeScheduler.Inline);
        var stream = new UpgradedStream(connection, socket);
        stream.Observe(session);

        List<byte> read = [];
        byte[] part = new byte[139];
        for (var length = 1; ; length = (length % part.Length) + 1)
        {
            int count = await stream.ReadAsync(part.AsMemory(0, length));
            if (count == 0)
                break;
            read.AddRange(part.AsSpan(0, count));
        }

        Assert.Equal(sent, read);
        Assert.Equal(3, session.Activities);      // 16 KiB each
        Assert.Equal(4, connection.Waits);        // the last one finds the end
    }

    private sealed class Connection(byte[] sent) : MemoryStream(sent)
    {
        /// <summary>Reads that need no buffer while they wait.</summary>
        public int Waits { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (buffer.IsEmpty)
                Waits++;
            return base.ReadAsync(buffer, cancellationToken);
        }
    }

    private sealed class Session : IHubSession
    {
        public int Activities { get; private set; }

        public ValueTask OnMessageAsync(ReadOnlyMemory<byte> utf8, bool isBinary) => throw new NotSupportedException();

        public void OnActivity() => Activities++;

        public void OnTooLarge() => throw new NotSupportedException();

        public void OnTooSlow() => throw new NotSupportedException();

        public void OnClosed(int? code, string reason) => throw new NotSupportedException();
    }
}
