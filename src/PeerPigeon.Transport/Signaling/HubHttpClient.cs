using System.Net;

namespace PeerPigeon.Transport;

/// <summary>An HTTP client for a hub's pages. It does not validate that the response comes from a hub.</summary>
internal sealed class HubHttpClient : IDisposable
{
    private readonly HttpClient _http;
    private readonly OutboundProxy _proxy;
    private readonly TimeProvider _time;

    /// <param name="maxBytes">The longest answer that is read.</param>
    /// <param name="proxy">The proxy; null for the environment's.</param>
    public HubHttpClient(int maxBytes, IWebProxy? proxy, TimeProvider time)
    {
        _proxy = new(proxy);
        _time = time;
        _http = new(new ProxyHandler(_proxy, static handler => handler.WithoutPooling()))
        {
            Timeout = Timeout.InfiniteTimeSpan,      // timeouts use `_time`
            MaxResponseContentBufferSize = maxBytes,
        };
    }

    /// <summary>Fetches a page such as <c>networks</c> and returns the buffered response, whatever its status.</summary>
    /// <param name="hub">The URL of the hub as users give it.</param>
    /// <param name="page">The last part of the path.</param>
    /// <param name="token">The bearer token; null for none.</param>
    /// <exception cref="SignalingException">There was no answer; the message says why.</exception>
    public async Task<HttpResponseMessage> GetAsync(Uri hub, string page, TimeSpan timeout, CancellationToken stop, string? token = null)
    {
        using var late = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        IReadOnlyList<Uri> urls = HubAddress.PagesOf(hub, page);
        HttpResponseMessage? first = null;
        foreach (Uri url in urls)
        {
            HttpResponseMessage answer;
            try
            {
                using HttpRequestMessage request = new(HttpMethod.Get, url);
                request.Headers.Authorization = token is null ? null : new("Bearer", token);
                answer = await _http.SendAsync(request, either.Token);
            }
            catch (OperationCanceledException e) when (!stop.IsCancellationRequested)
            {
                first?.Dispose();
                throw new SignalingException($"{Redact(url)} did not answer in {timeout.TotalSeconds:0} s{_proxy.DescribeProxyFor(url)}; is the hub running?", e);
            }
            catch (HttpRequestException e)
            {
                first?.Dispose();
                string hint = e.HttpRequestError == HttpRequestError.ConnectionError ? "; is the hub running?" : "";
                throw new SignalingException($"{Redact(url)} does not answer: {HttpFault.Cause(e, url)}{_proxy.DescribeProxyFor(url)}{hint}", e);
            }

            if (!ShouldTryNextUrl(answer))
            {
                first?.Dispose();
                return answer;
            }

            // Report the first response, because that is the address the user typed.
            if (first is null)
                first = answer;
            else
                answer.Dispose();
        }

        return first!;
    }

    /// <summary>The URL of a response and the proxy that was used, for error messages.</summary>
    public string Describe(HttpResponseMessage answer) =>
        answer.RequestMessage?.RequestUri is { } url ? Redact(url) + _proxy.DescribeProxyFor(url) : "it";

    public void Dispose() => _http.Dispose();

    // The query may hold credentials.
    private static string Redact(Uri url) => url.GetLeftPart(UriPartial.Path);

    private static bool ShouldTryNextUrl(HttpResponseMessage answer) =>
        answer.StatusCode == HttpStatusCode.NotFound
        || answer.StatusCode is >= HttpStatusCode.MultipleChoices and < HttpStatusCode.BadRequest
        || (answer.IsSuccessStatusCode && answer.Content.Headers.ContentType?.MediaType?.EndsWith(
            "json", StringComparison.OrdinalIgnoreCase) != true);
}
