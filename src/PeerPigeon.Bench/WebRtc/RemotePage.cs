using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>The remote side in a browser tab, controlled over a WebSocket.</summary>
internal sealed class RemotePage : RemoteSide
{
    private const int MaxLineBytes = 16 * 1024 * 1024;

    private readonly WebSocket _socket;
    private readonly Func<TimeSpan?> _cpu;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>(new() { SingleReader = true });
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _writing;
    private readonly Task _reading;

    /// <param name="socket">Open; the caller disposes it.</param>
    /// <param name="cpu">Processor time of the browser.</param>
    public RemotePage(WebSocket socket, Func<TimeSpan?> cpu)
    {
        _socket = socket;
        _cpu = cpu;
        _writing = WriteAsync();
        _reading = ReadAsync();
    }

    public override TimeSpan? Cpu => _cpu();

    public override async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await Task.WhenAll(_writing, _reading);
        _closed.Dispose();
    }

    protected override void Write(string line) => _lines.Writer.TryWrite(line);

    private async Task WriteAsync()
    {
        try
        {
            await foreach (string line in _lines.Reader.ReadAllAsync(_closed.Token))
                await _socket.SendAsync(Encoding.UTF8.GetBytes(line), WebSocketMessageType.Text, endOfMessage: true, _closed.Token);
        }
        catch (Exception gone) when (gone is OperationCanceledException or WebSocketException)
        {
            Fail("the connection to the Chromium page was lost");
        }
    }

    private async Task ReadAsync()
    {
        byte[] buffer = new byte[64 * 1024];
        using MemoryStream line = new();
        try
        {
            while (await _socket.ReceiveAsync(buffer, _closed.Token) is { MessageType: WebSocketMessageType.Text } part && line.Length < MaxLineBytes)
            {
                line.Write(buffer, 0, part.Count);
                if (!part.EndOfMessage)
                    continue;
                OnLine(Encoding.UTF8.GetString(line.GetBuffer(), 0, (int)line.Length));
                line.SetLength(0);
            }
        }
        catch (Exception gone) when (gone is OperationCanceledException or WebSocketException)
        {
            // Reported below.
        }

        Fail("the connection to the Chromium page was lost");
    }
}
