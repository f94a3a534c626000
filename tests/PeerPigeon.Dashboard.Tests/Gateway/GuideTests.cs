using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard.Tests.Gateway;

/// <summary>The page of docs/build/pages.md. The manual's own tests run its server.</summary>
[Collection(InBrowser.Name)]
[Trait("Tier", "Commit")]
public sealed class GuideTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Click_at_one_replica_shows_at_the_other()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        await using PageReplica east = await StartAsync(hub.Urls[0]), west = await StartAsync(hub.Urls[0]);
        await using BrowserPage voter = await chromium.OpenAsync(east.Url), watcher = await chromium.OpenAsync(west.Url);

        await voter.Button("0 votes").ClickAsync();

        await BrowserPage.ContainsTextAsync(watcher.Page.Locator("button"), "1 votes");
    }

    private static Task<PageReplica> StartAsync(string hub) => new PageReplica
    {
        Hub = hub,
        AddMeshes = akka => akka.WithPeerPigeon(mesh =>
        {
            mesh.NetworkName = "votes";
            mesh.AllowGlobalFallback = false;
            mesh.SignalingUrl = new(hub);
        }),
        AddServices = services =>
            services.AddMeshHandler("vote", (TopicMessage<object?> _, IPeerPigeonMesh mesh) => mesh.Storage.Counter("votes").AddAsync()),
        Map = (web, gateway) =>
        {
            DocBlock html = DocPage.Blocks("docs/build/pages.md").Single(block => block.FileName == "Votes/wwwroot/index.html");
            gateway.AllowAnonymous();
            web.MapGet("/", () => Results.Content(string.Join('\n', html.Lines), "text/html"));
            web.MapGet("/signalr.min.js", () => Results.File(ClientTests.SignalR, "text/javascript"));
        },
    }.StartAsync();
}
