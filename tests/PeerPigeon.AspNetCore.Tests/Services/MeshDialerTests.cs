using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests.Services;

[Trait("Tier", "Commit")]
public sealed class MeshDialerTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Leaf_finds_another_leaf_whose_name_a_URL_has_changed()
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        await using WebApplication office = await StartAsync("office", NodeType.Server), caller = await StartAsync("shop", NodeType.Leaf);
        await using WebApplication till = await StartAsync("Till-7", NodeType.Leaf), numbered = await StartAsync("12", NodeType.Leaf);
        using CancellationTokenSource hung = new(HangGuard);
        IPeerPigeonMesh server = office.Services.GetRequiredService<IPeerPigeonMesh>();
        while (server.FindMembers(To.All).Count(member => member.Name is "shop" or "Till-7" or "12") < 3)
            await Task.Delay(20, hung.Token);
        using HttpClient http = caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient("mesh");
        http.BaseAddress = new("http://Till-7");

        Assert.Equal("12", await http.GetStringAsync(new Uri("http://12/name")));
        Assert.Equal("Till-7", await http.GetStringAsync(new Uri("name", UriKind.Relative)));
        await Task.WhenAll(new[] { caller, till, numbered, office }.Select(app => app.StopAsync()));

        async Task<WebApplication> StartAsync(string name, NodeType type)
        {
            WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(
            [
                "--PeerPigeon:NetworkName=chain", "--PeerPigeon:AllowGlobalFallback=false", "--PeerPigeon:Links=direct",
                $"--PeerPigeon:SignalingUrl={hub.Urls[0]}", $"--PeerPigeon:Name={name}", $"--PeerPigeon:NodeType={type}",
            ]);
            builder.Logging.ClearProviders();
            builder.Services.AddPeerPigeon(builder.Configuration);
            builder.Services.AddHttpClient("mesh").UseMesh("api");
            builder.WebHost.ListenOnMesh("api");
            WebApplication app = builder.Build();
            app.MapGet("/name", () => name);
            await app.StartAsync();
            return app;
        }
    }
}
