using System.Net;
using System.Net.WebSockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Api;

public sealed class ConfiguredTokenTests
{
    private const string Token = "a-token-for-this-test";

    [Theory, InlineData(true), InlineData(false)]
    public async Task Token_from_the_options_pattern_is_required(bool hasArgument)
    {
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Token", Token), new("PeerPigeon:Links", "direct")]).Build();
        await using ApiHost host = await ApiHost.StartAsync(
            services => services.AddPeerPigeon(configuration)
                .Configure<PeerPigeonApiOptions>(configuration).Configure<PeerPigeonNewcomerOptions>(configuration),
            app =>
            {
                app.MapPeerPigeonApi(hasArgument ? new() : null);
                app.MapPeerPigeonNewcomers("/", hasArgument ? new() : null);
            });
        using ClientWebSocket newcomer = new() { Options = { CollectHttpResponseDetails = true } };

        await Assert.ThrowsAsync<WebSocketException>(
            () => newcomer.ConnectAsync(new($"ws{host.Url[4..]}/?peerId={new string('a', 40)}"), CancellationToken.None));
        Assert.Equal(HttpStatusCode.Unauthorized, newcomer.HttpStatusCode);
        await host.SendAsync("GET", "/api/status", 401);
        host.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        await host.SendAsync("GET", "/api/status", 200);
    }
}
