using System.Net.WebSockets;

namespace PeerPigeon.Transport.Tests;

/// <summary>The stream under a WebSocket, whose reader may be the thread that reads other sockets too.</summary>
public sealed class CoalescingStreamTests
{
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(0x8A)]      // pongs
    [InlineData(0x00)]      // empty fragments
    public async Task Reader_yields_its_thread_when_the_remote_floods_it_with_frames(byte opcode)
    {
        using Flood flood = new(opcode);
        using CoalescingStream stream = new(flood, abort: null);
        using var socket = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions());
        MessageReader reader = new(socket, maxBytes: 1024);
        TaskCompletionSource<Task<MessageKind>> returned = new(TaskCreationOptions.RunContinuationsAsynchronously);

        new Thread(() => returned.SetResult(reader.ReadAsync().AsTask())) { IsBackground = true }.Start();
        Task<MessageKind> reading = await returned.Task.WaitAsync(Hang);
        flood.End();

        Assert.Equal(MessageKind.Text, await reading.WaitAsync(Hang));
        Assert.Equal("ab"u8.ToArray(), reader.Take());
    }

    // A text in two fragments, and between them frames of no bytes for as long as the test wants. Every read completes at once.
    private sealed class Flood(byte opcode) : MemoryStream
    {
        private bool _hasBegun;
        private volatile bool _isEnding;

        public void End() => _isEnding = true;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            ObjectDisposedException.ThrowIf(!CanRead, this);
            byte[] frame = !_hasBegun ? [0x01, 1, (byte)'a'] : _isEnding ? [0x80, 1, (byte)'b'] : [opcode, 0];
            _hasBegun = true;
            frame.CopyTo(buffer);
            return new(frame.Length);
        }
    }
}
