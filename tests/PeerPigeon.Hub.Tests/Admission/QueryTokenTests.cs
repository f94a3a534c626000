using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Hub.Tests;

/// <summary>A token in a URL, in a user's host that has called nothing but <c>MapPeerPigeonHub</c>.</summary>
public sealed class QueryTokenTests
{
    private const string Token = "correct-horse-battery";

    [Theory, InlineData(false), InlineData(true)]
    public async Task Query_token_is_accepted_and_not_logged_on_every_route_of_the_hub(bool isClosed)
    {
        LogLines log = new();
        await using WebApplication host = await StartAsync(log, isClosed);
        using HttpClient http = new() { BaseAddress = new(host.Urls.First()) };

        foreach (string page in (string[])["networks", "networks/global", "hubs", "health", "health/ready", "metrics"])
        {
            using HttpResponseMessage answer = await http.GetAsync($"/p2p/{page}?access%5Ftoken={Token}");
            Assert.True(answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.NotFound, $"{page}: {answer.StatusCode}");
        }

        using HttpResponseMessage socket = await http.GetAsync($"/p2p/?peerId={HubClient.Name(1)}&access_token={Token}");

        Assert.Contains(log.All, line => line.Contains("/p2p/networks", StringComparison.Ordinal));
        Assert.DoesNotContain(log.All, line => line.Contains(Token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_other_routes_of_the_host_keep_their_query()
    {
        await using WebApplication host = await StartAsync(new(), isClosed: true);
        using HttpClient http = new() { BaseAddress = new(host.Urls.First()) };

        Assert.Equal("?access_token=theirs", await http.GetStringAsync("/chat?access_token=theirs"));
    }

    private static async Task<WebApplication> StartAsync(LogLines log, bool isClosed)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Trace).AddProvider(log);
        builder.Services.AddAkka("hub", akka => akka.WithPeerPigeonHub());
        if (isClosed)
            builder.Services.AddPeerPigeonHubTokens(Token);
        WebApplication host = builder.Build();
        host.MapGet("/chat", (HttpRequest request) => request.QueryString.Value);
        host.MapGroup("/p2p").MapPeerPigeonHub();
        await host.StartAsync();
        return host;
    }
}
