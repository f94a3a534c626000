using System.Net.WebSockets;

namespace PeerPigeon.Transport;

/// <summary>Dials the URLs that a remote peer offered in parallel, and keeps the first connection that becomes a link.</summary>
internal sealed class DirectDialer(DirectLinkOptions options, TimeProvider time, DirectHandshaker handshaker, DirectLinkCounters counters)
    : IDisposable
{
    private const int MaxDials = 4;

    private readonly HttpMessageInvoker _http = new(CreateHandler(options));

    /// <returns>A link, or the failure reason; <c>IsFinal</c> is true if the listener failed authentication.</returns>
    public async Task<(DirectLink? Link, string Reason, bool IsFinal)> DialAsync(
        IEnumerable<Uri> urls, string token, LinkHandshake handshake, CancellationToken stop)
    {
        using var budget = new CancellationTokenSource(options.CallTimeout, time);
        using var calling = CancellationTokenSource.CreateLinkedTokenSource(budget.Token, stop);
        var reason = "no URL to dial";
        var isFinal = false;
        DirectLink? winner = null;
        List<Task<(DirectLink? Link, string Reason, bool IsFinal)>> calls =
            [.. Allowed(urls).Select(url => DialAsync(url, token, handshake, calling.Token))];
        await foreach (var call in Task.WhenEach(calls))
        {
            (DirectLink? link, string why, bool final) = await call;
            if (winner is not null)
            {
                link?.Close("another connection opened first");
            }
            else if (link is not null)
            {
                winner = link;
                await calling.CancelAsync();
            }
            else
            {
                reason = why;
                isFinal |= final;
            }
        }

        return (winner, reason, isFinal);
    }

    public void Dispose() => _http.Dispose();

    private static SocketsHttpHandler CreateHandler(DirectLinkOptions options)
    {
        SocketsHttpHandler handler = OutboundHttp.CreateHandler(proxy: null, LinkSockets.LimitUnsent).WithoutPooling();
        handler.ConnectTimeout = options.CallTimeout;
        handler.MaxResponseHeadersLength = 8;
        return handler;
    }

    private List<Uri> Allowed(IEnumerable<Uri> urls)
    {
        List<Uri> allowed = [];
        foreach (Uri url in urls.Take(MaxDials))
        {
            if (options.MayCall?.Invoke(url) ?? true)
                allowed.Add(url);
            else
                counters.OnDialForbidden();
        }

        return allowed;
    }

    private async Task<(DirectLink? Link, string Reason, bool IsFinal)> DialAsync(
        Uri url, string token, LinkHandshake handshake, CancellationToken stop)
    {
        counters.OnDialed();
        OpenSocket? socket = null;
        try
        {
            OpenSocket open = await WebSocketUpgrade.ConnectAsync(_http, url, stop);
            socket = open;
            (DirectLink? link, DirectRefusal? refusal) = await handshaker.ConnectAsync(open, handshake, token, stop);
            return (link, $"{url.Authority}: {refusal}", refusal is DirectRefusal.WrongProof or DirectRefusal.MissingProof or DirectRefusal.NoMember);
        }
        catch (Exception e) when (e is WebSocketException or HttpRequestException or IOException or OperationCanceledException)
        {
            socket?.Abort();
            return (null, $"{url.Authority}: {(stop.IsCancellationRequested ? "no answer in time" : e.Message)}", false);
        }
    }
}
