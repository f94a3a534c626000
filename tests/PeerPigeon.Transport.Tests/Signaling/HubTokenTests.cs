using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>A hub sees the token that is meant for it, and no other hub does.</summary>
public sealed class HubTokenTests : IAsyncLifetime
{
    private static readonly PeerId Self = PeerId.Parse(new string('a', PeerId.TextLength));

    private readonly ConcurrentQueue<string> _seen = [];
    private readonly WebSocketSignalingConnector _connector = new();
    private WebApplication _hub = null!;

    private Uri Hub => new(_hub.Urls.First());

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _hub = builder.Build();
        _hub.Run(async http =>
        {
            _seen.Enqueue(http.Request.Headers.Authorization.ToString());
            http.Response.StatusCode = 403;
            http.Response.ContentType = "application/problem+json";
            await http.Response.WriteAsync("""{"title":"you are banned until noon","status":403}""");
        });
        await _hub.StartAsync();
    }

    public async Task DisposeAsync()
    {
        _connector.Dispose();
        await _hub.DisposeAsync();
    }

    [Fact]
    public async Task Token_is_read_for_each_connection_and_a_refusal_reports_its_reason()
    {
        var given = 0;
        ISignalingConnector with = _connector.WithToken([Hub], _ => new($"token-{++given}"));
        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(() => with.ConnectAsync(Hub, Self, default).InTime());
        Assert.EndsWith("answered 403 instead of opening a WebSocket: you are banned until noon", refused.Message, StringComparison.Ordinal);
        refused = await Assert.ThrowsAsync<SignalingException>(() => with.ListNetworksAsync(Hub, default).InTime());
        Assert.Contains("answered 403: you are banned until noon", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["Bearer token-1", "Bearer token-2"], _seen.Distinct());
    }

    [Theory]
    [InlineData("wss://127.0.0.1:PORT")]       // without TLS an eavesdropper could read it
    [InlineData("ws://localhost:PORT")]
    [InlineData("ws://127.0.0.1:1")]
    public async Task Token_is_not_sent_to_another_hub(string owner)
    {
        ISignalingConnector with = _connector.WithToken(
            [new(owner.Replace("PORT", $"{Hub.Port}", StringComparison.Ordinal))], _ => throw new InvalidOperationException("nobody may ask for it"));
        await Assert.ThrowsAsync<SignalingException>(() => with.ConnectAsync(Hub, Self, default).InTime());
        Assert.Equal([""], _seen);
    }

    [Theory]
    [InlineData("")]
    [InlineData("secret\r\nX-Other: header")]
    public async Task Invalid_token_is_neither_sent_nor_quoted_in_the_error(string token)
    {
        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(
            () => _connector.WithToken([], _ => new(token)).ConnectAsync(Hub, Self, default).InTime());
        Assert.Contains("give the hub's token as it is", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refused.Message, StringComparison.Ordinal);
        Assert.Empty(_seen);
    }

    [Fact]
    public async Task Token_in_the_url_is_redacted_in_errors()
    {
        Uri hub = new(Hub, "/p2p?room=7&access_token=secret");
        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(() => _connector.ConnectAsync(hub, Self, default).InTime());
        Assert.Contains("/p2p?room=7&access_token=… cannot be reached", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refused.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("hub.example", "hub.example")]
    [InlineData("htp://hub.example/?access_token=secret", "htp://hub.example/?access_token=…")]
    public async Task Error_for_an_invalid_url_omits_its_token(string address, string shown)
    {
        SignalingException refused = await Assert.ThrowsAsync<SignalingException>(
            () => _connector.ConnectAsync(new(address, UriKind.RelativeOrAbsolute), Self, default).InTime());
        Assert.Equal($"hub URL '{shown}' must start with ws://, wss://, http:// or https://", refused.Message);
    }
}
