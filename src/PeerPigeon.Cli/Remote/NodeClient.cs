using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Remote;

/// <summary>A client for the HTTP API of a running peer. Every failure becomes a one-line error with a suggested fix.</summary>
internal sealed class NodeClient : IDisposable
{
    /// <summary>The request timeout. It is longer than the 60 s that a message may wait for a link, or a member take to answer.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(75);

    /// <summary>The maximum size of a response or event, 33 MiB: the largest document with half of it escaped.</summary>
    public const int MaxAnswerBytes = (2 * DocumentEntry.MaxDocumentBytes) + (1 << 20);

    // A peer sends a keep-alive on an idle event stream every 15 s.
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);

    private readonly OutboundProxy _proxy = new();
    private readonly HttpClient _http;
    private readonly string _verb;
    private readonly CancellationToken _stop;

    public NodeClient(string verb, Uri node, string? token, CancellationToken stop)
    {
        ProxyHandler handler = new(_proxy, static sockets => sockets.ConnectTimeout = TimeSpan.FromSeconds(5));
        _http = new(handler)
        {
            BaseAddress = node,
            Timeout = RequestTimeout,
            MaxResponseContentBufferSize = MaxAnswerBytes,
        };
        _verb = verb;
        if (token?.Trim() is { Length: > 0 } bare)
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Checked(bare));
        _stop = stop;
    }

    /// <summary>Cancelled when the verb is stopped.</summary>
    public CancellationToken Stopping => _stop;

    /// <summary>Gets a JSON object and checks that it has <paramref name="fields"/>.</summary>
    public Task<JObject> GetAsync(string path, params IReadOnlyList<(string Path, JTokenType Type)> fields) =>
        ObjectAsync(HttpMethod.Get, path, null, fields);

    public Task<JObject> DeleteAsync(string path, params IReadOnlyList<(string Path, JTokenType Type)> fields) =>
        ObjectAsync(HttpMethod.Delete, path, null, fields);

    public Task<JObject> PostAsync(string path, JToken body, params IReadOnlyList<(string Path, JTokenType Type)> fields) =>
        ObjectAsync(HttpMethod.Post, path, body, fields);

    public Task<JObject> PostAsync(string path, IBody request, params IReadOnlyList<(string Path, JTokenType Type)> fields) =>
        PostAsync(path, request.ToJson(), fields);

    public Task<JObject> PutAsync(string path, JToken body, params IReadOnlyList<(string Path, JTokenType Type)> fields) =>
        ObjectAsync(HttpMethod.Put, path, body, fields);

    /// <summary>Sends a write that may be conditional on a document version, and checks that the response has <paramref name="fields"/>.</summary>
    /// <param name="method">PUT, POST or DELETE.</param>
    /// <param name="body">Its new value.</param>
    /// <param name="ifVersion">The required current version. Empty if the document must not exist; null for an unconditional write.</param>
    /// <param name="fields">The required fields of the response.</param>
    public Task<JObject> WriteAsync(
        HttpMethod method, string path, JToken? body, string? ifVersion, params IReadOnlyList<(string Path, JTokenType Type)> fields) =>
        ObjectAsync(method, path, body, fields, request =>
        {
            if (ifVersion is "")
                request.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
            else if (ifVersion is not null)
                request.Headers.IfMatch.Add(new($"\"{ifVersion}\""));
        });

    /// <summary>Opens a server-sent event stream. The subscription is active when this completes.</summary>
    /// <returns>The events. The sequence ends only with an error, when the peer closes the stream.</returns>
    public async Task<IAsyncEnumerable<JObject>> OpenAsync(string path) => ReadAsync(path, await BeginAsync(path, "text/event-stream", "no events"));

    /// <summary>Copies a response of any size to a stream.</summary>
    /// <exception cref="IOException">The stream cannot be written.</exception>
    public async Task DownloadAsync(string path, string mediaType, Stream destination)
    {
        using HttpResponseMessage response = await BeginAsync(path, mediaType, $"no {mediaType}");
        Stream content = await response.Content.ReadAsStreamAsync(_stop);
        var buffer = new byte[1 << 16];
        while (await ReceiveAsync() is > 0 and var count)
            await destination.WriteAsync(buffer.AsMemory(0, count), _stop);

        async Task<int> ReceiveAsync()
        {
            try
            {
                return await NextAsync(content.ReadAsync(buffer, _stop).AsTask());
            }
            catch (IOException)
            {
                throw Failed($"the download from {Node} broke off, and nothing was written; check that the peer runs and has disk space, and try again");
            }
        }
    }

    /// <exception cref="WebSocketException">The node refuses it.</exception>
    public async Task<WebSocket> OpenWebSocketAsync(string path)
    {
        // A refused WebSocket has no body, so an ordinary request first finds a missing node or token.
        await GetAsync("api/status");
        ClientWebSocket socket = new();
        UriBuilder address = new(new Uri(_http.BaseAddress!, path)) { Scheme = _http.BaseAddress!.Scheme == Uri.UriSchemeHttps ? "wss" : "ws" };
        await socket.ConnectAsync(address.Uri, _http, _stop);
        return socket;
    }

    /// <summary>Gets a JSON array.</summary>
    public async Task<JArray> ListAsync(string path) =>
        await SendAsync(HttpMethod.Get, path, null) is JArray list ? list : throw NotAPeerApi(path, "no list");

    /// <summary>Resolves <paramref name="text"/>, a member's name, a peer id or a prefix of one, to a full id.</summary>
    /// <exception cref="CliException">The text matches no known peer, or several.</exception>
    public async Task<PeerId> FindAsync(string text)
    {
        if (PeerId.TryParse(text, out PeerId whole))
            return whole;
        NodeVerb.Validate(_verb, () => To.Name(text));
        JArray linked = await ListAsync("api/peers");
        JObject members = await GetAsync("api/members", ("members", JTokenType.Array));
        JObject status = await GetAsync("api/status");
        JObject[] others = [.. NodeJson.Objects(members["members"])];
        // Names count only in the home network: during a fallback, the members belong to the global network.
        bool isHome = NodeJson.Raw(members["networkName"]) == NodeJson.Raw(status["originalNetworkName"]);
        PeerId[] named = [.. IdsOf((isHome ? others : []).Append(status).Where(member => MemberNames.IsSame(NodeJson.Raw(member["name"]), text)))];
        try
        {
            bool areNamesUsed = others.Append(status).Any(member => NodeJson.Raw(member["name"]) is not null);
            if (IdPrefix.Resolve(text, named, IdsOf(NodeJson.Objects(linked).Concat(others)), areNamesUsed) is { } found)
                return found;
        }
        catch (MeshException unclear)
        {
            throw Failed($"{unclear.Message} ({unclear.Code})");
        }

        throw text.Length <= PeerId.TextLength && text.All(char.IsAsciiHexDigit)
            ? Failed($"no known peer has an id that begins with '{text}', or that name; see pigeon members, or give all {PeerId.TextLength} characters")
            : new CliException(
                ExitCodes.UsageError,
                $"pigeon {_verb}: peer id '{Printable.Input(text)}' must be {PeerId.TextLength} hexadecimal characters, or the first few of them, "
                    + "or the name of a current member; see pigeon members");

        static IEnumerable<PeerId> IdsOf(IEnumerable<JObject> peers) => peers.Select(peer => NodeJson.Peer(peer["peerId"])).OfType<PeerId>();
    }

    public void Dispose() => _http.Dispose();

    private async Task<JObject> ObjectAsync(
        HttpMethod method, string path, JToken? body, IReadOnlyList<(string Path, JTokenType Type)> fields, Action<HttpRequestMessage>? add = null)
    {
        JToken answer = await SendAsync(method, path, body, add);
        if (NodeJson.FirstMissing(answer, fields) is { } lacking)
            throw NotAPeerApi(path, $"no field {lacking}");
        return answer as JObject ?? throw NotAPeerApi(path, "no object");
    }

    private async IAsyncEnumerable<JObject> ReadAsync(string path, HttpResponseMessage response)
    {
        using (response)
        {
            LineReader lines = new(await response.Content.ReadAsStreamAsync(_stop), MaxAnswerBytes);
            while (await NextAsync(lines.ReadAsync(_stop)) is { Kind: not LineKind.End } line)
            {
                if (line.Kind == LineKind.TooLong)
                    throw NotAPeerApi(path, "an unterminated line");
                if (line.Utf8.AsSpan().StartsWith("data:"u8))
                    yield return Parse(path, response, Encoding.UTF8.GetString(line.Utf8.AsSpan(5))) as JObject ?? throw NotAPeerApi(path, "no object");
            }
        }

        throw Failed($"{Node} ended the stream; is the peer still running?");
    }

    private async Task<HttpResponseMessage> BeginAsync(string path, string mediaType, string otherwise)
    {
        HttpResponseMessage response = await TryAsync(path, () => _http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, _stop));
        if (response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType == mediaType)
            return response;
        using (response)
        {
            string text = Encoding.UTF8.GetString(await TryAsync(path, () => response.Content.ReadAsByteArrayAsync(_stop)));
            throw response.IsSuccessStatusCode ? NotAPeerApi(path, otherwise) : Refused(path, response, text);
        }
    }

    private async Task<T> NextAsync<T>(Task<T> read)
    {
        try
        {
            return await read.WaitAsync(IdleTimeout, _stop);
        }
        catch (TimeoutException)
        {
            throw Failed($"{Node} sent nothing for {IdleTimeout.TotalSeconds:0} s; can it still be reached?");
        }
    }

    private Task<JToken> SendAsync(HttpMethod method, string path, JToken? body, Action<HttpRequestMessage>? add = null) => TryAsync(path, async () =>
    {
        using HttpRequestMessage request = new(method, path);
        if (body is not null)
            request.Content = new StringContent(JsonText.Of(body), Encoding.UTF8, "application/json");
        add?.Invoke(request);
        using HttpResponseMessage response = await _http.SendAsync(request, _stop);
        byte[] utf8 = await response.Content.ReadAsByteArrayAsync(_stop);    // ignore the declared charset, which a foreign server may get wrong
        string text = Encoding.UTF8.GetString(utf8);
        return response.IsSuccessStatusCode ? Parse(path, response, text) : throw Refused(path, response, text);
    });

    // Converts connection failures to one-line errors.
    private async Task<T> TryAsync<T>(string path, Func<Task<T>> ask)
    {
        long start = Stopwatch.GetTimestamp();
        try
        {
            return await ask();
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            throw Failed($"{Node} did not answer within {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s; is the peer overloaded, or is another program using that port?");
        }
        catch (HttpRequestException broken) when (broken.HttpRequestError is HttpRequestError.InvalidResponse)
        {
            throw NotAPeerApi(path, "no HTTP");
        }
        catch (HttpRequestException gone) when (gone.HttpRequestError is HttpRequestError.ConnectionError)
        {
            throw Failed($"no peer answers at {Node} ({Cause(gone)}); is it running, with --http on this port?");
        }
        catch (HttpRequestException broken)
        {
            throw Failed($"{Node} cannot be used: {Cause(broken)}");
        }
    }

    private JToken Parse(string path, HttpResponseMessage response, string text)
    {
        try
        {
            return JsonText.Parse(text);
        }
        catch (Exception foreign) when (foreign is FormatException or Newtonsoft.Json.JsonException)
        {
            throw NotAPeerApi(
                path,
                text.Length == 0
                    ? "nothing"
                    : response.Content.Headers.ContentType?.MediaType is { } type && type != "application/json"
                    ? Printable.Brief(type)
                    : "no JSON");
        }
    }

    // A peer returns errors as problem documents. Any other response comes from another program on that port.
    private CliException Refused(string path, HttpResponseMessage response, string text)
    {
        try
        {
            if (JsonText.Parse(text) is JObject problem && NodeJson.Raw(problem["code"]) is { } code)
            {
                return code == MeshErrors.Unauthorized
                    ? Failed(path.Split('/') is [_, "backup"] or [_, "roster", _, ..] or [_, "members", _, "queue", "cancel" or "retry"]
                        ? $"{(path is "api/backup" ? "a backup" : "administration")} needs a token: run {Node} with --http-token-file, "
                            + $"and set that token in {NodeUrl.TokenVariable} ({code})"
                        : $"{Node} requires a valid token; set it in {NodeUrl.TokenVariable} ({code})")
                    : Failed($"{Printable.Of(NodeJson.Raw(problem["detail"]) ?? "refused")} ({Printable.Of(code)})", code);
            }
        }
        catch (Exception foreign) when (foreign is FormatException or Newtonsoft.Json.JsonException)
        {
            // Reported below.
        }

        if (response.StatusCode == HttpStatusCode.NotFound && _http.BaseAddress!.Segments is [.., "rooms/", _])
            return Failed($"{Node} was not found; check --node, and that the host serves its rooms (PeerPigeonApiOptions.AuthorizeRoom)");

        return NotAPeerApi(
            path,
            response.Headers.Location is { } elsewhere
                ? $"{(int)response.StatusCode} (a redirect to {Printable.Brief(elsewhere.OriginalString)})"
                : $"{(int)response.StatusCode} and no problem document");
    }

    // The error for a response that does not come from a peer's API, but for example from a hub or a website.
    private CliException NotAPeerApi(string path, string what) =>
        Failed($"{Node} is not a peer's API: it answered {what} for /{path}; use the URL that pigeon join --http printed");

    // Validates the token without ever displaying it.
    private string Checked(string token)
    {
        int at = token.AsSpan().IndexOfAnyExceptInRange('!', '~');
        return at < 0 ? token : throw new CliException(
            ExitCodes.UsageError,
            $"pigeon {_verb}: {NodeUrl.TokenVariable} has "
                + $"{(char.IsWhiteSpace(token[at]) ? "white space" : "a control or non-ASCII character")} at character {at + 1} of "
                + $"{token.Length}; it must contain only the token, for example {NodeUrl.TokenVariable}=$(cat token.txt)");
    }

    private string Node => $"{_http.BaseAddress}{_proxy.DescribeProxyFor(_http.BaseAddress!)}";

    private string Cause(HttpRequestException fault) => Printable.Of(HttpFault.Cause(fault, _http.BaseAddress!));

    private CliException Failed(string what, string? refusal = null) => new(ExitCodes.Failed, $"pigeon {_verb}: {what}") { ErrorCode = refusal };
}
