using System.Net.WebSockets;
using System.Text;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// A byte stream in a WebSocket, which has no half-close of its own. Binary messages carry the bytes. A text message ends its direction: cleanly if
/// it is empty, and otherwise with that error.
/// </summary>
internal static class WebSocketPipe
{
    private const int BufferBytes = 32 * 1024;

    /// <summary>Sends the source to its end, or the message of its <see cref="IOException"/>.</summary>
    public static async Task SendAsync(Stream source, WebSocket socket, CancellationToken cancel)
    {
        byte[] buffer = new byte[BufferBytes];
        try
        {
            while (await source.ReadAsync(buffer, cancel) is > 0 and var length)
                await socket.SendAsync(buffer.AsMemory(0, length), WebSocketMessageType.Binary, endOfMessage: true, cancel);
            await EndAsync(socket, error: "", cancel);
        }
        catch (IOException error)
        {
            await EndAsync(socket, error.Message, cancel);
        }
    }

    public static Task EndAsync(WebSocket socket, string error, CancellationToken cancel) =>
        socket.SendAsync(Encoding.UTF8.GetBytes(error), WebSocketMessageType.Text, endOfMessage: true, cancel);

    /// <summary>Writes what arrives to the destination, until the other direction's end.</summary>
    /// <returns>Null after a clean end, and otherwise the error.</returns>
    public static async Task<string?> ReceiveAsync(WebSocket socket, Stream destination, CancellationToken cancel)
    {
        byte[] buffer = new byte[BufferBytes];
        ValueWebSocketReceiveResult received;
        while ((received = await socket.ReceiveAsync(buffer.AsMemory(), cancel)).MessageType == WebSocketMessageType.Binary)
        {
            await destination.WriteAsync(buffer.AsMemory(0, received.Count), cancel);
            await destination.FlushAsync(cancel);
        }

        return received.MessageType == WebSocketMessageType.Close ? "the connection was closed before the end of the stream"
            : received.Count > 0 ? Encoding.UTF8.GetString(buffer, 0, received.Count)
            : null;
    }
}
