using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests.Services;

/// <summary>In a generic host, the web server can start before the mesh, and stop after the actors.</summary>
[Trait("Tier", "Commit")]
public sealed class ListenOrderTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    [Theory, InlineData(true), InlineData(false)]
    public async Task Request_that_runs_at_a_stop_finishes_and_can_use_the_mesh(bool listensFirst)
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        TaskCompletionSource began = new(TaskCreationOptions.RunContinuationsAsynchronously);
        HostBuilder builder = new();
        Action[] steps = [() => builder.ConfigureWebHost(Listen), () => builder.ConfigureServices(AddMesh)];
        Array.ForEach(listensFirst ? steps : [steps[1], steps[0]], step => step());
        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(HangGuard);

        // A stream that the stopping host had opened itself would end with its mesh.
        using IHost caller = new HostBuilder().ConfigureServices(AddMesh).Build();
        await caller.StartAsync().WaitAsync(HangGuard);
        IPeerPigeonMesh mesh = caller.Services.GetRequiredService<IPeerPigeonMesh>();
        using CancellationTokenSource hung = new(HangGuard);
        while (mesh.GetPeers().Count == 0)
            await Task.Delay(20, hung.Token);
        await using ServiceStream stream = await mesh.OpenAsync(host.Services.GetRequiredService<IPeerPigeonMesh>().PeerId, "web");
        using StreamReader reader = new(stream, Encoding.ASCII);
        await stream.WriteAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray());
        Task<string> response = reader.ReadToEndAsync();
        await began.Task.WaitAsync(HangGuard);

        await host.StopAsync().WaitAsync(HangGuard);

        Assert.EndsWith("vat 19", await response.WaitAsync(HangGuard), StringComparison.Ordinal);
        await caller.StopAsync().WaitAsync(HangGuard);

        void AddMesh(IServiceCollection services) => services.AddPeerPigeon(new ConfigurationBuilder().AddInMemoryCollection(
        [
            new("PeerPigeon:NetworkName", "team"), new("PeerPigeon:AllowGlobalFallback", "false"), new("PeerPigeon:Links", "direct"),
            new("PeerPigeon:SignalingUrl", hub.Urls[0]),
        ]).Build());

        void Listen(IWebHostBuilder web) => web.UseKestrel().ListenOnMesh("web").Configure(app => app.Run(async http =>
        {
            began.SetResult();
            CancellationToken stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            IMeshStorage storage = http.RequestServices.GetRequiredService<IPeerPigeonMesh>().Storage;
            await storage.StoreAsync("vat", 19, new() { Space = DocumentSpace.Shared });
            await http.Response.WriteAsync($"vat {await storage.GetAsync<int>("vat")}");
        }));
    }
}
