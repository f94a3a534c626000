using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace PeerPigeon.Transport;

/// <summary>An open WebSocket and the stream under it.</summary>
internal readonly record struct OpenSocket(WebSocket Socket, CoalescingStream Stream, bool IsServer)
{
    public void Abort()
    {
        Stream.Abort();
        Socket.Dispose();
    }

    /// <summary>Ends it after a close frame was written, which still goes out.</summary>
    public void Finish()
    {
        Stream.Finish();
        Socket.Dispose();
        Stream.Dispose();
    }
}

/// <summary>The opening handshake of RFC 6455 §4, both sides, done here so that a <see cref="CoalescingStream"/> can go in between.</summary>
internal static class WebSocketUpgrade
{
    private const string Magic = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /// <summary>Opens a WebSocket to a ws, wss, http or https address.</summary>
    /// <exception cref="WebSocketException">The server did not take the upgrade.</exception>
    /// <exception cref="HttpRequestException">The server could not be reached.</exception>
    public static async Task<OpenSocket> ConnectAsync(HttpMessageInvoker http, Uri address, CancellationToken stop, string? token = null)
    {
        string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(16));
        // With these schemes a proxy is asked for a tunnel; few pass an upgrade on.
        using var request = new HttpRequestMessage(HttpMethod.Get, WithScheme(address, secure: "wss", plain: "ws"))
        {
            Version = HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.TryAddWithoutValidation("Connection", "Upgrade");
        request.Headers.TryAddWithoutValidation("Upgrade", "websocket");
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Version", "13");
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Key", key);
        if (token is not null)
            request.Headers.Authorization = new("Bearer", token);
        HttpResponseMessage response = await http.SendAsync(request, stop);
        try
        {
            if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            {
                string refusal = $"{address.GetLeftPart(UriPartial.Path)} answered {(int)response.StatusCode} instead of opening a WebSocket"
                    + await HttpFault.HintAsync(response, stop);
                throw new WebSocketException(refusal, new HttpRequestException(refusal, inner: null, response.StatusCode));
            }

            if (!response.Headers.TryGetValues("Sec-WebSocket-Accept", out IEnumerable<string>? accept) || !accept.SequenceEqual([Accept(key)]))
                throw new WebSocketException(
                    $"{address.GetLeftPart(UriPartial.Authority)} gave a wrong Sec-WebSocket-Accept; it is not a WebSocket server");
            return Open(await response.Content.ReadAsStreamAsync(stop), abort: null, isServer: false);
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    /// <summary>Whether a request asks for a WebSocket that <see cref="AcceptAsync"/> can give.</summary>
    public static bool IsUpgrade(HttpContext context) =>
        context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }
        && HttpMethods.IsGet(context.Request.Method)
        && context.Request.Headers.Upgrade.ToString().Equals("websocket", StringComparison.OrdinalIgnoreCase)
        && context.Request.Headers.SecWebSocketVersion == "13"
        && context.Request.Headers.SecWebSocketKey.ToString() is { Length: 24 };

    public static async Task<OpenSocket> AcceptAsync(HttpContext context)
    {
        context.Response.Headers.Connection = "Upgrade";
        context.Response.Headers.Upgrade = "websocket";
        context.Response.Headers.SecWebSocketAccept = Accept(context.Request.Headers.SecWebSocketKey.ToString());
        Stream stream = await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
        return Open(stream, () => Abort(context), isServer: true);
    }

    // A link's last timer may fire after the server has already ended the request.
    private static void Abort(HttpContext context)
    {
        try
        {
            context.Abort();
        }
        catch (ObjectDisposedException)
        {
            return;
        }
    }

    public static Uri WithScheme(Uri address, string secure, string plain) => new UriBuilder(address)
    {
        Scheme = address.Scheme is "https" or "wss" ? secure : plain,
        Port = address.IsDefaultPort ? -1 : address.Port,
    }.Uri;

    /// <summary>Starts WebSocket framing on a stream whose handshake is complete, or that needs none.</summary>
    public static OpenSocket Open(Stream network, Action? abort, bool isServer)
    {
        var stream = new CoalescingStream(network, abort);
        var options = new WebSocketCreationOptions { IsServer = isServer, KeepAliveInterval = TimeSpan.Zero };      // see SocketKeepAlive
        return new(WebSocket.CreateFromStream(stream, options), stream, isServer);
    }

#pragma warning disable CA5350 // SHA-1 is what RFC 6455 §4.2.2 asks for; security does not depend on its strength.
    private static string Accept(string key) => Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + Magic)));
#pragma warning restore CA5350
}
