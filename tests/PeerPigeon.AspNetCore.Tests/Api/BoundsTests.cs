using System.Globalization;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>
/// Every request gets a 2xx, or a 4xx that names the problem and a remedy, and the next valid request works. Uses a real peer with a real neighbour,
/// on this test's own sockets.
/// </summary>
[Trait("Category", Fuzz.Category)]
public sealed class BoundsTests : IAsyncLifetime
{
    private const int Seed = 20_260_401;

    private const int MaxFaultsShown = 40;

    // Slightly less than the longest request line that the web server accepts.
    private const int MaxTarget = 8000;

    // The words with which errors suggest a remedy. Errors for something missing, or owned by another peer, have none.
    private static readonly string[] Remedies = ["; ", " must be ", " needs "];

    private readonly List<string> _faults = [];
    private TwoPeers _peers = null!;

    public async Task InitializeAsync()
    {
        _peers = await TwoPeers.StartOwnersAsync();
        await _peers.LinkedAsync();
    }

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("POST", "/api/messages", "{\"content\":VALUE}")]
    [InlineData("POST", "/api/messages", "{\"to\":\"OTHER\",\"content\":VALUE}")]
    [InlineData("POST", "/api/messages", "{\"to\":VALUE,\"content\":\"x\"}")]
    [InlineData("POST", "/api/messages", "VALUE")]
    [InlineData("PUT", "/api/dht/key", "VALUE")]
    [InlineData("PUT", "/api/storage/name", "VALUE")]
    [InlineData("PUT", "/api/network", "{\"networkName\":VALUE}")]
    [InlineData("PUT", "/api/fallback", "{\"allow\":VALUE}")]
    [InlineData("POST", "/api/connect", "{\"url\":VALUE}")]
    [InlineData("POST", "/api/connect", "{\"unknown\":VALUE}")]
    public async Task Any_value_in_a_body_gets_a_response(string method, string path, string body)
    {
        Random random = new(Seed);
        bool isRecord = path.StartsWith("/api/dht/", StringComparison.Ordinal);
        string[] values =
        [
            .. Oddities.Values(),
            .. Oddities.Depths.Where(depth => !isRecord || depth is not (29 or 30))
            .SelectMany(depth => (string[])[Oddities.Nested(depth, objects: false), Oddities.Nested(depth, objects: true)]),
            .. Enumerable.Range(0, Fuzz.Rounds(40)).Select(_ => Oddities.Any(random)),
        ];
        foreach (string value in values)
            await AskAsync(
                method, path,
                Encoding.UTF8.GetBytes(
                    body.Replace("OTHER", $"{_peers.Second.PeerId}", StringComparison.Ordinal).Replace("VALUE", value, StringComparison.Ordinal)));
        foreach (byte[] broken in Oddities.Broken())
            await AskAsync(method, path, broken);
        await AskAsync(method, path, null);

        AssertAnswered();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Lengths_around_each_limit_get_a_response()
    {
        var to = $"{_peers.Second.PeerId}";
        foreach (int limit in (int[])[
            NetworkName.MaxLength, DhtKey.MaxNameLength, 65_536, ProtocolLimits.Default.MaxFrameBytes - 1000, ProtocolLimits.Default.MaxFrameBytes,
            NodeApiEndpoints.MaxBodyBytes])
        {
            foreach (int length in (int[])[limit - 40, limit - 13, limit - 2, limit - 1, limit, limit + 1])
            {
                foreach (string letter in (string[])["a", "\u0080", "🕊"])
                {
                    string text = string.Concat(Enumerable.Repeat(letter, length / Encoding.UTF8.GetByteCount(letter)));
                    await AskAsync("POST", "/api/messages", Encoding.UTF8.GetBytes($$"""{"content":"{{text}}"}"""));
                    await AskAsync("POST", "/api/messages", Encoding.UTF8.GetBytes($$"""{"to":"{{to}}","content":"{{text}}"}"""));
                    await AskAsync("PUT", "/api/dht/long", Encoding.UTF8.GetBytes($"\"{text}\""));
                }
            }
        }

        AssertAnswered();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Any_key_and_any_option_gets_a_response()
    {
        string[] texts =
        [
            .. Oddities.Values().Select(value => JToken.Parse(value)).Where(value => value.Type == JTokenType.String).Select(value => (string)value!),
            "1", "0", "-1", "86400", "86401", "1e400", "true", "frozen", "public", new string('f', 40), new string('f', 41),
            new('k', DhtKey.MaxNameLength), new('k', DhtKey.MaxNameLength + 1), string.Concat(Enumerable.Repeat("🕊", DhtKey.MaxNameLength / 2)),
        ];
        // The web server itself rejects %00 in a path.
        foreach (string text in texts.Where(text => !text.Contains('\0', StringComparison.Ordinal)))
        {
            string escaped = Uri.EscapeDataString(text);
            foreach (string target in (string[])[
                $"/api/dht/{escaped}", $"/api/dht/k?ttl={escaped}", $"/api/dht/k?space={escaped}", $"/api/dht/k?owner={escaped}",
                $"/api/dht/k?owned={escaped}&frozen={escaped}&homeOnly={escaped}",
                // The name must also fit with its owner prefix.
                $"/api/storage/{(text.Length <= DhtKey.MaxNameLength - PeerId.TextLength - 2 ? escaped : "k")}",
                $"/api/storage/k?space={escaped}", $"/api/storage/k?owner={escaped}", $"/api/storage?prefix={escaped}",
                $"/api/storage?after={escaped}", $"/api/storage?owner={escaped}", $"/api/storage?limit={escaped}&space={escaped}"])
            {
                if (target.Length > MaxTarget)
                    continue;
                await AskAsync("PUT", target, "1"u8.ToArray());
                await AskAsync("GET", target, null);
                await AskAsync("DELETE", target, null);
            }
        }

        AssertAnswered();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Any_path_suffix_gets_a_response()
    {
        await _peers.First.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromMinutes(1));      // until then, readiness answers 503
        foreach (string path in (string[])[
            "/api/status", "/api/peers", "/api/members", "/api/networks", "/health/live", "/health/ready", "/metrics", "/api/nothing"])
        {
            foreach (string more in (string[])["", "?", "?a=b&a=c", "?%00=%ff", "/", "/x", "/%2e%2e", "/%f0%9f%95%8a"])
            {
                foreach (string method in (string[])["GET", "HEAD", "POST", "OPTIONS"])
                    await AskAsync(method, path + more, method == "POST" ? "{"u8.ToArray() : null);
            }
        }

        AssertAnswered();
    }

    private void AssertAnswered() => Assert.True(_faults.Count == 0, $"{_faults.Count} answers:\n{string.Join('\n', _faults.Take(MaxFaultsShown))}");

    [Fact]
    public async Task Required_encryption_works_for_direct_messages_and_never_for_broadcasts()
    {
        Assert.Equal(409, await StatusAsync("POST", "/api/messages", """{"content":"secret","requireEncryption":true}"""u8.ToArray()));
        Assert.Equal(200, await StatusAsync(
            "POST", "/api/messages", Encoding.UTF8.GetBytes($$"""{"to":"{{_peers.Second.PeerId}}","content":"secret","requireEncryption":true}""")));
    }

    [Fact]
    public async Task Api_answers_while_disconnected_and_works_again_after_connect()
    {
        Assert.Equal(400, await StatusAsync("POST", "/api/disconnect", """{"x":1}"""u8.ToArray()));
        Assert.Equal(200, await StatusAsync("POST", "/api/disconnect", null));
        foreach (string value in Oddities.Values()
            .Append($"\"{new string('n', NetworkName.MaxLength)}\"")
            .Append($"\"{new string('n', NetworkName.MaxLength + 1)}\""))
            Assert.InRange(await StatusAsync("PUT", "/api/network", Encoding.UTF8.GetBytes($$"""{"networkName":{{value}}}""")), 200, 499);
        Assert.Equal(409, await StatusAsync("POST", "/api/messages", """{"content":"nobody hears it"}"""u8.ToArray()));

        Assert.Equal(200, await StatusAsync("PUT", "/api/network", """{"networkName":"gaming"}"""u8.ToArray()));
        TaskCompletionSource linked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _peers.First.PeerConnected += (_, _) => linked.TrySetResult();
        Assert.Equal(200, await StatusAsync("POST", "/api/connect", null));
        await linked.Task.WaitAsync(TimeSpan.FromSeconds(60));
        await AskAsync("GET", "/api/status", null);
        AssertAnswered();
    }

    [Fact]
    public async Task Any_last_event_id_starts_a_stream()
    {
        foreach (string last in (string[])[
            "-", "a-b-c", "0-0", "-1", "99999999999999999999999-99999999999999999999999", "%ff", new string('9', 4000)])
        {
            using HttpRequestMessage request = new(HttpMethod.Get, "/api/events");
            request.Headers.TryAddWithoutValidation("Last-Event-ID", last);
            using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            Assert.Equal(200, (int)answer.StatusCode);
            using StreamReader events = new(await answer.Content.ReadAsStreamAsync());
            string? line;
            do
                line = await events.ReadLineAsync();
            while (line?.StartsWith("data: ", StringComparison.Ordinal) == false);
            Assert.Equal("gap", (string?)ApiHost.Parse(line!["data: ".Length..])["event"]);
        }
    }

    private async Task<int> StatusAsync(string method, string path, byte[]? body)
    {
        using HttpRequestMessage request = new(new HttpMethod(method), path) { Content = body is null ? null : new ByteArrayContent(body) };
        using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request);
        return (int)answer.StatusCode;
    }

    // Sends a request, checks the response, and then sends one that must succeed.
    private async Task AskAsync(string method, string path, byte[]? body)
    {
        string what = $"{method} {(path.Length < 120 ? path : path[..120] + "…")} {Shown(body)}";
        using HttpRequestMessage request = new(new HttpMethod(method), path) { Content = body is null ? null : new ByteArrayContent(body) };
        using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request);
        string text = await answer.Content.ReadAsStringAsync();
        if (!answer.IsSuccessStatusCode && method != "HEAD" && Lacks((int)answer.StatusCode, text) is { } lacking)
            _faults.Add($"{what}: {(int)answer.StatusCode} {lacking}: {(text.Length < 400 ? text : text[..400])}");

        using StringContent hello = new($$"""{"to":"{{_peers.Second.PeerId}}","content":"still here?"}""");
        using HttpResponseMessage good = await _peers.Host.Http.PostAsync("/api/messages", hello);
        if ((int)good.StatusCode != 200)
            Assert.Fail($"after {what} a direct message is answered with {(int)good.StatusCode}: {await good.Content.ReadAsStringAsync()}");
    }

    // Asserts that an error has a known code, and a remedy after the cause.
    private static string? Lacks(int status, string text)
    {
        if (status is < 400 or > 499)
            return "is neither done nor refused";
        if (text.Length == 0 || ApiHost.Parse(text) is not JObject problem)
            return "without a problem document";
        if (MeshErrors.All.All(error => error.Code != (string?)problem["code"]))
            return "without a known code";
        string detail = (string?)problem["detail"] ?? "";
        return detail.Any(char.IsControl) ? "with a control character"
            : Array.Exists(Remedies, detail.Contains) || (string?)problem["code"] is MeshErrors.NotFound or MeshErrors.NotOwner ? null
            : "without a remedy";
    }

    private static string Shown(byte[]? body) => body is null ? "(no body)"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"{Printable.Brief(Encoding.UTF8.GetString(body.AsSpan(0, Math.Min(200, body.Length))))} of {body.Length} bytes");
}
