using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.NodeApi;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Remote;

[Trait("Tier", "Commit")]
public sealed class NodeVerbTests : IAsyncLifetime, IDisposable
{
    private static readonly PeerId Other = PeerId.Parse("bbbb" + new string('0', 36));
    private static readonly PeerId Third = PeerId.Parse("bbcc" + new string('0', 36));
    private readonly FakeMesh _mesh = new();
    private readonly MeshCommands _commands;
    private const string Token = "a token that nobody guesses";

    private readonly MeshEventLines _events;
    private readonly NodeApiEndpoints _api;
    private Screen _out = new();
    private Screen _error = new();
    private NodeApiServer _server = null!;

    public NodeVerbTests()
    {
        _commands = new(_mesh, TimeProvider.System);
        _events = new(_mesh, TimeProvider.System);
        _api = new(_mesh, _commands, _events, TimeProvider.System);
        NetworkName gaming = NetworkName.Parse("gaming");
        _mesh.Linked.Add(new(Other, gaming, "connected", "outgoing", "direct", 5, "ours/1", 1500, 2));
        _mesh.Members = new(gaming, [new(Third, gaming, [], null, IsSuspected: false, Verified: true)], Estimate: 3);
    }

    public async Task InitializeAsync() =>
        _server = await NodeApiServer.StartAsync(
            new(IPAddress.Loopback, 0), _api, page => page.Mesh = _mesh, static _ => { }, CancellationToken.None);

    public async Task DisposeAsync() => await _server.DisposeAsync();

    public void Dispose()
    {
        _api.Dispose();
        _events.Dispose();
        _commands.Dispose();
        _out.Dispose();
        _error.Dispose();
    }

    [Fact]
    public async Task Doctor_reports_the_peers_that_a_running_peer_cannot_reach()
    {
        _mesh.Change(MeshStatusChange.Peers, "no link", status => status with
        {
            UnreachablePeers = [new(Third, status.NetworkName, "UDP is blocked", "enable the relay")],
        });

        await RunAsync("doctor");

        Assert.Contains(_out.Lines, line => line.Contains($"no link to {Third}: UDP is blocked", StringComparison.Ordinal));
        Assert.Contains(_out.Lines, line => line.Contains("enable the relay", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Verbs_query_and_command_a_running_peer()
    {
        Assert.Equal(0, await RunAsync("status"));
        Assert.Equal(["peer      " + _mesh.PeerId, "network   gaming"], _out.Lines.Take(2));
        Assert.Equal(0, await RunAsync("peers"));
        Assert.Equal($"{Other}  gaming   connected   direct   direct        -  outgoing      1.5 kB        2 B  ours/1", _out.Lines[1]);
        Assert.Equal(0, await RunAsync("send", "good morning"));
        Assert.Equal(["sent in gaming"], _out.Lines);
        Assert.Equal(0, await RunAsync("dm", "bbcc", "psst"));
        Assert.Equal(["bbcc0000  delivered"], _out.Lines);
        Assert.Equal(0, await RunAsync("dht", "put", "a/b c", """{"n":1}"""));
        Assert.Equal(["stored in gaming by 3 other members"], _out.Lines);
        Assert.Equal(0, await RunAsync("dht", "get", "a/b c"));
        Assert.Equal(["""{"n":1}"""], _out.Lines);
        Assert.Equal(0, await RunAsync("dht", "delete", "a/b c"));
        Assert.Contains("send good morning", _mesh.Calls);
        Assert.Contains("dm bbcc0000 \"psst\"", _mesh.Calls);
    }

    [Fact]
    public async Task Name_selects_a_member_unless_it_is_also_the_prefix_of_another_id()
    {
        MeshMember third = _mesh.Members.Members[0];
        _mesh.Members = _mesh.Members with { Members = [third with { Name = "edge-1" }] };
        Assert.Equal(0, await RunAsync("members", "EDGE"));
        Assert.Equal($"edge-1  {Third}  member  forwarded  -", _out.Lines[1]);
        Assert.Equal(0, await RunAsync("dm", "edge-1", "psst"));
        Assert.Contains("dm bbcc0000 \"psst\"", _mesh.Calls);
        Assert.Equal(2, await RunAsync("dm", "edge-2", "psst"));

        _mesh.Members = _mesh.Members with { Members = [third with { Name = "bbbb" }] };
        Assert.Equal(1, await RunAsync("dm", "bbbb", "psst"));
        Assert.Contains($"{Third}, {Other}", _error.Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_of_a_server_shows_its_type_and_traffic()
    {
        _mesh.Change(MeshStatusChange.Peers, "busy", status => status with
        {
            NodeType = NodeType.Server, ConnectedCount = 500, OnDemandLinkCount = 2, Traffic = new(new(1500, 2), new(3, 4), new(5, 6_000_000)),
        });

        Assert.Equal(0, await RunAsync("status"));

        Assert.Contains("type      server", _out.Lines);
        Assert.Contains(_out.Lines, line => line.StartsWith("links     500 open, 2 more on demand", StringComparison.Ordinal));
        Assert.Contains("sent      own 1.5 kB, forwarding 3 B, upkeep 5 B", _out.Lines);
        Assert.Contains("received  own 2 B, forwarding 4 B, upkeep 6.0 MB", _out.Lines);
    }

    [Fact]
    public async Task Many_links_have_totals_and_can_be_searched()
    {
        MeshPeer link = _mesh.Linked[0];
        PeerId[] leaves = [.. Enumerable.Range(0, 12).Select(number => PeerId.Parse($"cc{number:x38}"))];
        _mesh.Linked.AddRange(leaves.Select(id => link with { PeerId = id, Path = id == leaves[3] ? "relay" : "direct" }));
        _mesh.OnDemand.Add(link with { PeerId = Third, IsOnDemand = true });
        MeshMember leaf = _mesh.Members.Members[0] with { Capabilities = ["leaf/1"] };
        _mesh.Members = _mesh.Members with { Members = [.. leaves.Select((id, number) => leaf with { PeerId = id, Name = $"shop-{number}" })] };

        Assert.Equal(0, await RunAsync("peers"));
        Assert.Equal("13 links: 1 relayed, 12 to leaves", _out.Lines[^1]);
        Assert.Equal(0, await RunAsync("peers", "leaf relay"));
        Assert.StartsWith($"{leaves[3]}  shop-3  leaf  ", Assert.Single(_out.Lines.Skip(1)), StringComparison.Ordinal);
        Assert.Equal(0, await RunAsync("peers", "on-demand"));
        Assert.Equal(["no link matches 'on-demand'"], _out.Lines);
        Assert.Equal(0, await RunAsync("peers", "--all", "on-demand", "--json"));
        Assert.Equal(Third.ToString(), (string?)Screen.Parse(Assert.Single(_out.Lines))["peerId"]);
    }

    [Fact]
    public async Task With_json_each_answer_is_one_event()
    {
        foreach ((string[] arguments, string name, string path) in (((string[], string, string)[])
            [
                (["status"], "status", "status.peerId"), (["peers"], "peer-listed", "peerId"), (["send", "x"], "sent", "messageId"),
                (["dm", "bbbb", "x"], "sent", "acknowledged"), (["dht", "put", "k", "v"], "stored", "owners"),
                (["dht", "get", "k"], "record", "record.value"),
                (["dht", "delete", "k"], "deleted", "networkName"),
            ]))
        {
            Assert.Equal(0, await RunAsync([.. arguments, "--json"]));
            var line = Screen.Parse(Assert.Single(_out.Lines));
            Assert.Equal(name, (string?)line["event"]);
            Assert.NotNull(line["timestamp"]);
            Assert.NotNull(line.SelectToken(path));
        }
    }

    [Theory]
    [InlineData("dm bb x", "2 peers have ids that begin with 'bb'; give more characters")]
    [InlineData("dm ee x", "no known peer has an id that begins with 'ee'")]
    [InlineData("dht get nothing", "no record has the key 'nothing' (not_found)")]
    public async Task Peer_error_is_reported_in_one_line_with_exit_code_1(string arguments, string expected)
    {
        Assert.Equal(1, await RunAsync(arguments.Split(' ')));
        Assert.Contains(expected, Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.Empty(_out.Lines);
    }

    [Fact]
    public async Task Unreachable_peer_is_reported_with_a_remedy()
    {
        string gone = _server.BaseUrl;
        await _server.DisposeAsync();

        Assert.Equal(1, await RunAtAsync(gone, "status"));
        Assert.Contains("is it running, with --http on this port?", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Untrusted_certificate_is_reported()
    {
        await using WebApplication node = await AnswerAsync("application/json", 200, "{}", tls: true);

        Assert.Equal(1, await RunAtAsync(node.Urls.First(), "status"));
        Assert.StartsWith(
            $"pigeon status: {node.Urls.First()}/ cannot be used: this machine does not trust its certificate (", Assert.Single(_error.Lines),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("text/html", 200, "<html><body>hello</body></html>", "it answered text/html for /")]
    [InlineData("text/html; charset=no-such", 200, "<html></html>", "it answered text/html for /")]
    [InlineData("application/json", 200, "", "it answered nothing for /")]
    [InlineData("application/json", 200, "{\"half\":", "it answered no JSON for /")]
    [InlineData("application/json", 200, "{}", "it answered no ")]
    [InlineData("application/json", 200, "[]", "it answered no field ")]
    [InlineData("application/json", 200, "null", "it answered no ")]
    [InlineData("application/json", 200, "{\"peerId\":{},\"members\":3,\"messageId\":[],\"key\":7,\"networkName\":1}", "it answered no ")]
    [InlineData("text/plain", 500, "oops", "it answered 500 and no problem document for /")]
    [InlineData("application/json", 500, "{\"code\":[1],\"detail\":{}}", "it answered 500 and no problem document for /")]
    [InlineData("application/json", 404, "{\"code\":\"not_here\",\"detail\":7}", "refused (not_here)")]
    public async Task Response_from_something_other_than_a_peer_is_reported(string type, int status, string body, string expected)
    {
        await using WebApplication other = await AnswerAsync(type, status, body);
        foreach (string arguments in (string[])[
            "status", "status --json", "peers", "send x", "dm bb x", $"dm {Other} x", "dht put k v", "dht get k", "dht get k --json",
            "dht delete k --json", "store put k v", "store get k --json", "store list", "store delete k"])
        {
            if (arguments == "peers" && body == "[]")
                continue;
            Assert.Equal(1, await RunAtAsync(other.Urls.First(), arguments.Split(' ')));
            string line = Assert.Single(_error.Lines);
            Assert.Contains(expected, line, StringComparison.Ordinal);
            Assert.True(
                status == 404 || line.StartsWith($"pigeon {arguments.Split(' ')[0]}", StringComparison.Ordinal)
                    && line.EndsWith("use the URL that pigeon join --http printed", StringComparison.Ordinal),
                line);
            Assert.Empty(_out.Lines);
        }
    }

    [Theory]
    [InlineData("text/html", 200, "<html></html>", "it answered no events for /api/storage?watch=true; use the URL")]
    [InlineData("text/event-stream", 200, "data: 7\n\n", "it answered no object for /api/storage?watch=true; use the URL")]
    [InlineData("text/event-stream", 200, "retry: 2000\n\n", "ended the stream; is the peer still running?")]
    [InlineData("application/json", 503, "{\"code\":\"busy\",\"detail\":\"32 streams are open\"}", "32 streams are open (busy)")]
    public async Task Watch_reports_an_invalid_or_ended_event_stream(string type, int status, string body, string expected)
    {
        await using WebApplication other = await AnswerAsync(type, status, body);

        Assert.Equal(1, await RunAtAsync(other.Urls.First(), "store", "watch"));
        Assert.Contains(expected, Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.Empty(_out.Lines);
    }

    [Theory]
    [InlineData("0123456789\nabcdef", "PIGEON_TOKEN has white space at character 11 of 17; it must contain only the token")]
    [InlineData("0123456789é", "PIGEON_TOKEN has a control or non-ASCII character at character 11 of 11")]
    public async Task Token_that_is_invalid_in_a_header_is_refused_and_not_shown(string token, string expected)
    {
        Assert.Equal(2, await RunAtAsync(_server.BaseUrl, token, ["status"]));
        string line = Assert.Single(_error.Lines);
        Assert.Contains(expected, line, StringComparison.Ordinal);
        Assert.DoesNotContain("0123456789", line, StringComparison.Ordinal);
        Assert.Equal(0, await RunAtAsync(_server.BaseUrl, "0123456789abcdef\n", ["status"]));
    }

    [Fact]
    public async Task Control_characters_in_values_are_escaped_on_a_terminal()
    {
        _mesh.Records["text"] = "\u009b31m\u001b[2J";
        _mesh.Records["object"] = new JObject { ["a\u009b"] = "\u009b31m\u007f" };
        foreach (string key in _mesh.Records.Keys)
        {
            foreach (string[] asked in (string[][])[["dht", "get", key], ["dht", "get", key, "--json"]])
            {
                Assert.Equal(0, await RunAtAsync(_server.BaseUrl, null, asked, terminal: true));
                Assert.DoesNotContain(Assert.Single(_out.Lines), char.IsControl);
            }

            Assert.True(JToken.DeepEquals(_mesh.Records[key], Screen.Parse(_out.Lines[0]).SelectToken("record.value")));
        }

        // Piped output is not escaped.
        Assert.Equal(0, await RunAsync("dht", "get", "text"));
        Assert.Contains('\u009b', Assert.Single(_out.Lines));
    }

    [Fact]
    public async Task Peer_listening_on_all_addresses_reports_a_loopback_URL()
    {
        await using NodeApiServer everywhere = await NodeApiServer.StartAsync(
            new(IPAddress.Any, 0), _api, page => page.Mesh = _mesh, static _ => { }, CancellationToken.None);

        Assert.StartsWith("http://127.0.0.1:", everywhere.BaseUrl, StringComparison.Ordinal);
        Assert.Equal(0, await RunAtAsync(everywhere.BaseUrl, "status"));
    }

    [Theory]
    [InlineData("/openapi/v1.json", null, null, 401)]
    [InlineData("/openapi/v1.json", Token, null, 200)]
    [InlineData("/api/status", Token, "https://pigeon.example", 200)]
    [InlineData("/api/status", Token, "http://pigeon.example", 403)]
    public async Task Behind_a_TLS_proxy_the_forwarded_host_is_the_origin_and_the_token_is_required(
        string path, string? token, string? origin, int status)
    {
        using NodeApiEndpoints guarded = new(_mesh, _commands, _events, TimeProvider.System, new() { Token = Token });
        await using NodeApiServer server = await NodeApiServer.StartAsync(
            new(IPAddress.Loopback, 0), guarded, page => page.Mesh = _mesh, static _ => { }, CancellationToken.None);
        using HttpClient http = new();
        using HttpRequestMessage request = new(HttpMethod.Get, server.BaseUrl + path)
        {
            Headers = { Authorization = token is null ? null : new("Bearer", token) }
        };
        request.Headers.Add("X-Forwarded-For", "192.0.2.1");
        request.Headers.Add("X-Forwarded-Proto", "https");
        request.Headers.Add("X-Forwarded-Host", "pigeon.example");
        if (origin is not null)
            request.Headers.Add("Origin", origin);

        using HttpResponseMessage answer = await http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    // DNS rebinding: a foreign name resolves to 127.0.0.1, so its page is same-origin with the peer and can set these headers.
    [Theory]
    [InlineData("/api/status")]
    [InlineData("/openapi/v1.json")]
    [InlineData("/network")]
    public async Task Foreign_host_is_refused_despite_forged_forwarded_headers(string path)
    {
        await using NodeApiServer server = await NodeApiServer.StartAsync(
            new(IPAddress.Loopback, 0), _api, page => page.Mesh = _mesh, static _ => { }, CancellationToken.None);
        using HttpClient http = new();
        foreach (string[] passed in (string[][])[[], ["X-Forwarded-Host"], ["X-Forwarded-Host", "X-Forwarded-For"]])
        {
            using HttpRequestMessage request = new(HttpMethod.Get, server.BaseUrl + path) { Headers = { Host = "evil.example" } };
            foreach (string name in passed)
                request.Headers.Add(name, "127.0.0.1");
            using HttpResponseMessage answer = await http.SendAsync(request);
            Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        }
    }

    private static async Task<WebApplication> AnswerAsync(string type, int status, string body, bool tls = false)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (tls)
                port.UseHttps(SelfSigned.Create());
        }));
        WebApplication web = builder.Build();
        web.Run(async context =>
        {
            (context.Response.ContentType, context.Response.StatusCode) = (type, status);
            await context.Response.Body.WriteAsync(Encoding.UTF8.GetBytes(body));
        });
        await web.StartAsync();
        return web;
    }

    private Task<int> RunAsync(params string[] arguments) => RunAtAsync(_server.BaseUrl, arguments);

    private Task<int> RunAtAsync(string node, params string[] arguments) => RunAtAsync(node, null, arguments);

    private Task<int> RunAtAsync(string node, string? token, string[] arguments, bool terminal = false)
    {
        (_out, _error) = (new(), new());
        return PigeonProgram.RunAsync(arguments, new()
        {
            In = Stream.Null,
            Out = _out,
            Error = _error,
            OutIsTerminal = terminal,
            Variable = name => name switch { "PIGEON_NODE" => node, "PIGEON_TOKEN" => token, _ => null },
        });
    }
}
