using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Reading a hub's network list over HTTP, including responses of servers that are not hubs.</summary>
public sealed class HubListTests
{
    [Theory]
    [InlineData("ws://h:3000", "http://h:3000/networks")]
    [InlineData("ws://h/p2p/", "http://h/p2p/networks http://h/networks")]
    [InlineData("wss://h/some/path?token=1#x", "https://h/some/path/networks?token=1 https://h/networks?token=1")]
    [InlineData("https://user:word@h:444", "https://h:444/networks")]
    public void The_list_is_under_the_hubs_path_or_at_the_root(string hub, string expected) =>
        Assert.Equal(expected.Split(' '), HubAddress.PagesOf(new(hub), "networks").Select(page => page.AbsoluteUri));

    // Behind a proxy the root belongs to another service; a standalone hub accepts WebSockets on any path and lists at the root.
    [Theory]
    [InlineData("/p2p/networks", 404, "text/html")]
    [InlineData("/networks", 404, "text/html")]
    [InlineData("/networks", 200, "text/plain")]
    [InlineData("/networks", 302, null)]
    public async Task List_is_requested_under_the_hub_path_and_then_at_the_root(string path, int elsewhere, string? type)
    {
        await using WebApplication host = await ServeAsync(http =>
        {
            (http.Response.StatusCode, http.Response.ContentType) = http.Request.Path == path ? (200, "application/json") : (elsewhere, type);
            return http.Response.WriteAsync(http.Request.Path == path ? """[{"name":"gaming"}]""" : "not here");
        });
        using var connector = new WebSocketSignalingConnector();

        Assert.Equal("gaming", Assert.Single(await connector.ListNetworksAsync(new(Address(host), "/p2p/"), default).InTime()).Name.Value);
    }

    [Fact]
    public async Task Error_names_the_original_address_when_neither_url_has_a_list()
    {
        await using WebApplication host = await AnswerAsync("not here", "text/html", 404);
        using var connector = new WebSocketSignalingConnector();

        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(
            () => connector.ListNetworksAsync(new(Address(host), "/p2q?token=hush"), default).InTime());
        Assert.Contains("/p2q/networks answered 404; check the path", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Networks_are_read_with_their_counts_and_unknown_fields_are_ignored()
    {
        await using WebApplication hub = await AnswerAsync("""[{"name":"gaming","peers":3,"active":2,"fallback":1,"new":{}},{"name":"work"}]""");
        using var connector = new WebSocketSignalingConnector();
        Assert.Equal<NetworkListing>(
            [new(NetworkName.Parse("gaming"), 3, 2, 1), new(NetworkName.Parse("work"), 0, 0, 0)],
            await connector.ListNetworksAsync(Address(hub), default).InTime());
    }

    [Theory]
    [InlineData("PeerPigeon WebSocket Signaling Server", "text/plain", 200, "1.1.3")]
    [InlineData("[]", "application/json", 503, "answered 503")]
    [InlineData("{}", "application/json", 200, "is it a hub?")]
    [InlineData("<html>", "text/html", 200, "is it a hub?")]
    [InlineData("""[{"name":"a:b"}]""", "application/json", 200, "is it a hub?")]
    [InlineData("""[{"name":"a","peers":-0.5}]""", "application/json", 200, "is it a hub?")]
    [InlineData("[7]", "application/json", 200, "is it a hub?")]
    public async Task Response_that_is_not_a_list_gives_a_descriptive_error(string body, string type, int status, string explanation)
    {
        await using WebApplication hub = await AnswerAsync(body, type, status);
        using var connector = new WebSocketSignalingConnector();
        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(() => connector.ListNetworksAsync(Address(hub), default).InTime());
        Assert.Contains(explanation, refused.Message, StringComparison.Ordinal);
        Assert.Contains("/networks", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_list_beyond_the_bound_is_refused()
    {
        await using WebApplication hub = await AnswerAsync($"[{new string(' ', 2_000)}]");
        using var connector = new WebSocketSignalingConnector(new() { MaxListBytes = 1_000 });

        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(() => connector.ListNetworksAsync(Address(hub), default).InTime());

        Assert.DoesNotContain("did not answer", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_times_out_when_the_host_does_not_respond()
    {
        using var connector = new WebSocketSignalingConnector(new() { ListTimeout = TimeSpan.FromMilliseconds(200) });
        using System.Net.Sockets.TcpListener silent = new(IPAddress.Loopback, 0);
        silent.Start();
        SignalingException late = await Assert.ThrowsAsync<SignalingException>(
            () => connector.ListNetworksAsync(new($"ws://{silent.LocalEndpoint}"), default).InTime());
        Assert.Contains("did not answer", late.Message, StringComparison.Ordinal);
    }

    private static Uri Address(WebApplication hub) => new(hub.Urls.First().Replace("http", "ws", StringComparison.Ordinal));

    private static Task<WebApplication> AnswerAsync(string body, string type = "application/json", int status = 200) => ServeAsync(http =>
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = type;
        return http.Response.WriteAsync(body);
    });

    private static async Task<WebApplication> ServeAsync(RequestDelegate answer)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication hub = builder.Build();
        hub.Run(answer);
        await hub.StartAsync();
        return hub;
    }
}
