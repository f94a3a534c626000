using Microsoft.Playwright;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.ByHand;

/// <summary>Takes screenshots of every tab of a small mesh, in both widths and both themes.</summary>
internal sealed class Pictures(Chromium chromium, string directory)
{
    private static readonly string[] Tabs = ["network", "mesh", "members", "messages", "data", "log", "hub"];
    private static readonly TimeSpan Talk = TimeSpan.FromSeconds(25), Pause = TimeSpan.FromMilliseconds(400);

    private static readonly (string Name, string Network)[] Others =
    [
        ("bob", "gaming"), ("cleo", "gaming"), ("dora", "work"), ("emil", "work"), ("finn", "work"), ("gina", "family"), ("hugo", "family"),
        ("ivy", "family"), ("kim", "global"),
    ];

    public async Task TakeAsync()
    {
        Directory.CreateDirectory(directory);
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync(withHubPage: true);
        stage.Mesh.SetAllowGlobalFallback(false);
        Dictionary<string, JoinedPeer> cast = new(StringComparer.Ordinal) { ["jo"] = await stage.JoinAsync("global") };

        // These two pages stay open throughout, so that they show trends.
        await using BrowserPage seen = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        await using BrowserPage hub = await (await chromium.OpenAsync($"{stage.HubUrl}/dashboard")).AliveAsync();
        stage.Mesh.SetAllowGlobalFallback(true);
        await Until.HoldsAsync(() => stage.Mesh.IsUsingGlobalFallback, "fallback");
        foreach ((string name, string network) in Others)
            cast[name] = await stage.JoinAsync(network, name: name);
        await Until.HoldsAsync(() => !stage.Mesh.IsUsingGlobalFallback && stage.Mesh.GetStatus().ConnectedCount == 2, "return");
        stage.State.Options.Neighbourhood = cast.ToDictionary(one => one.Key, one => one.Value.Mesh)
            .Append(new("ada", stage.Mesh))
            .ToDictionary(StringComparer.Ordinal);

        await TalkAsync(stage, cast["bob"], cast["cleo"]);
        await cast["bob"].Mesh.Dht.PutAsync("scores/today", JToken.Parse("{\"ada\": 3, \"bob\": 5, \"cleo\": 4}"));
        StoreOptions shared = new() { Space = DocumentSpace.Shared };
        await cast["bob"].Mesh.Storage.StoreAsync("maps/favourites", JToken.Parse("[\"harbour\", \"old town\"]"), shared);
        await cast["cleo"].Mesh.Storage.StoreAsync("rules", "Be kind.", new() { Space = DocumentSpace.Frozen });
        await stage.Mesh.Storage.StoreAsync("next round", JToken.Parse("{\"day\": \"Friday\", \"map\": \"harbour\"}"), shared);
        foreach (int width in (int[])[1280, 390])
        {
            foreach (bool dark in (bool[])[false, true])
            {
                foreach (string tab in Tabs)
                    await TakeAsync(stage, cast["bob"], tab, width, dark);
            }
        }

        await TakeFleetAsync();
    }

    /// <summary>Takes the pictures of a server with 500 leaves, and of a managed network with shops that are down.</summary>
    public async Task TakeFleetAsync()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.Mesh = PassiveMesh.Server(leaves: 500));
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/mesh", 1280)).AliveAsync();
        await SaveAsync(look, "fleet");

        await using DashboardRig office = await DashboardRig.StartAsync(options => options.Mesh = PassiveMesh.Office(shops: 8));
        foreach (int width in (int[])[1280, 390])
        {
            await using BrowserPage members = await (await chromium.OpenAsync(office.Url, width)).AliveAsync();
            await SaveAsync(members, $"managed-{width}-light");
        }
    }

    private static async Task TalkAsync(DashboardRig stage, JoinedPeer bob, JoinedPeer cleo)
    {
        await bob.Mesh.SendMessageAsync("Anybody up for a round?");
        await stage.State.Control!.SendAsync(stage.State.Mesh!, "Two minutes, then I am there.", null, stage.Mesh.NetworkName);
        await cleo.Mesh.SendMessageAsync("In. Same map as yesterday?");
        for (DateTimeOffset end = DateTimeOffset.UtcNow + Talk; DateTimeOffset.UtcNow < end;)
        {
            await bob.Mesh.Dht.PutAsync("scores/round", DateTimeOffset.UtcNow.Second);
            int lines = Math.Max(0, (int)(4 * Math.Sin(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 3_000.0)));
            for (var i = 0; i < lines; i++)
                await cleo.Mesh.SendBinaryAsync(stage.Mesh.PeerId, new byte[48 + i]);
            await Task.Delay(Pause);
        }

        await cleo.Mesh.SendMessageAsync("Well played!");
        await stage.State.Control.SendAsync(stage.State.Mesh!, "Same time tomorrow?", bob.Mesh.PeerId, stage.Mesh.NetworkName);
        await bob.Mesh.SendDirectMessageAsync(stage.Mesh.PeerId, "Sure. I bring gina.");
    }

    private async Task TakeAsync(DashboardRig stage, JoinedPeer bob, string tab, int width, bool dark)
    {
        string url = tab == "hub" ? $"{stage.HubUrl}/dashboard" : $"{stage.Url}/{tab}";
        await using BrowserPage look = await (await chromium.OpenAsync(url, width, dark)).AliveAsync();
        switch (tab)
        {
            case "mesh":
                await look.Page.Locator($"#p-{bob.Mesh.PeerId} .dot").ClickAsync();
                break;
            case "data":
                await look.Page.GetByRole(AriaRole.Button, new() { Name = "next round" }).ClickAsync();
                await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "signature verified");
                await look.Page.GetByLabel("Key", new() { Exact = true }).FillAsync("scores/today");
                await look.Button("Subscribe").ClickAsync();
                await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=watched]"), "scores/today");
                await look.Button("Look up").ClickAsync();
                await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=answer]"), "signature verified");
                break;
        }

        await SaveAsync(look, $"{tab}-{width}-{(dark ? "dark" : "light")}");
    }

    private async Task SaveAsync(BrowserPage look, string name)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(1_500));      // hover effects and animations settle, and the hub query completes
        await look.Page.Mouse.MoveAsync(1, 1);
        await look.Page.ScreenshotAsync(new()
        {
            Path = Path.Combine(directory, $"{name}.png"), FullPage = true, Type = ScreenshotType.Png
        });
    }
}
