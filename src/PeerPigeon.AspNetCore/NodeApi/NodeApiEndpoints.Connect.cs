using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

// Byte streams, for `pigeon connect`.
internal sealed partial class NodeApiEndpoints
{
    private ApiRoute ConnectRoute() => new(
        "GET", "/api/connect", "Open a byte stream to a member's service, as a WebSocket",
        new WebSocketMiddleware(ConnectAsync, Options.Create(new Microsoft.AspNetCore.Builder.WebSocketOptions()), NullLoggerFactory.Instance).Invoke)
    {
        IsStreaming = static _ => true,
        Description = "Binary messages carry the bytes. A text message ends its direction: cleanly if it is empty, and otherwise with that error. "
            + "The close status is 1000 if the stream has taken all of the client's bytes.",
        Query = [("to", "string", "A member's name or id."), ("service", "string", "The service.")],
        RequiredQuery = "service",
        Responses = [(101, null, "application/octet-stream")],
        Problems = [400],
    };

    /// <returns>Whether the stream has taken all of the client's bytes.</returns>
    private static async Task<bool> UploadAsync(WebSocket socket, ServiceStream stream, CancellationToken cancel)
    {
        try
        {
            if (await WebSocketPipe.ReceiveAsync(socket, stream, cancel) is { } error)
                stream.Abort(error);
            stream.CompleteWrites();
            return stream.Tunnel.Error is null;
        }
        catch (IOException)
        {
            return false;
        }
        catch (Exception error) when (error is WebSocketException or OperationCanceledException)
        {
            stream.Abort("its client has gone");
            return false;
        }
    }

    private async Task ConnectAsync(HttpContext http)
    {
        CommandFields fields = QueryFields.Of(http.Request);
        To to = To.Parse(fields.Text("to"));
        string service = ServiceNames.Check(fields.Text("service"));
        if (!http.WebSockets.IsWebSocketRequest)
            throw new MeshException(MeshErrors.BadCommand, "this route needs a WebSocket; use `pigeon connect`");

        // While the service does not read, only a ping notices that the client has gone.
        using WebSocket socket =
            await http.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext { KeepAliveInterval = TimeSpan.FromSeconds(10) });
        try
        {
            bool isWhole = await CopyAsync(socket, to, service, http.RequestAborted);

            // Closing with unread data would reset the connection, and could destroy the last message.
            await socket.CloseAsync(
                isWhole ? WebSocketCloseStatus.NormalClosure : WebSocketCloseStatus.EndpointUnavailable, statusDescription: null,
                http.RequestAborted);
        }
        catch (WebSocketException)
        {
            // The client has gone.
        }
    }

    private async Task<bool> CopyAsync(WebSocket socket, To to, string service, CancellationToken cancel)
    {
        try
        {
            await using ServiceStream stream = await _mesh.OpenAsync(to, service, cancel);
            Task download = WebSocketPipe.SendAsync(stream, socket, cancel);
            bool isWhole = await UploadAsync(socket, stream, cancel);
            await download.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!download.IsCompletedSuccessfully)
                stream.Abort("its client has gone");
            return isWhole;
        }
        catch (MeshException error)
        {
            await WebSocketPipe.EndAsync(socket, $"{error.Message} ({error.Code})", cancel);
            return false;
        }
        catch (IOException)
        {
            // The stream broke before the client's last bytes had arrived.
            return false;
        }
    }
}
