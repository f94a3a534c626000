using System.Reflection;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Cost;

/// <summary>The resources that a page uses while it is open, and their release when it closes.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class CostTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Closed_page_holds_no_subscriptions()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.KeepsHistory = false, withHubPage: true);
        int before = Handlers(stage.Mesh);
        BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/mesh")).AliveAsync();
        await Until.HoldsAsync(() => stage.State.Mesh!.Listeners > 0, "listener");
        Assert.True(Handlers(stage.Mesh) > before);
        Assert.Equal(1, stage.State.Pages);

        await look.Page.CloseAsync(new() { RunBeforeUnload = true });
        await Until.HoldsAsync(() => stage.State.Mesh!.Listeners == 0 && stage.State.Pages == 0, "end of listening");
        Assert.Equal(before, Handlers(stage.Mesh));
        await look.DisposeAsync();
    }

    [BrowserFact]
    public async Task Page_beyond_the_limit_shows_a_notice()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.MaxPages = 1);
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        await using BrowserPage other = await chromium.OpenAsync(stage.Url);
        await BrowserPage.ContainsTextAsync(other.Page.Locator("main"), "Too many open pages");
        Assert.Equal(stage.State.Options.MaxPages, stage.State.Pages);
    }

    // All subscribers to any event of the mesh.
    private static int Handlers(IPeerPigeonMesh mesh) => mesh.GetType()
        .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
        .Where(field => typeof(Delegate).IsAssignableFrom(field.FieldType))
        .Sum(field => (field.GetValue(mesh) as Delegate)?.GetInvocationList().Length ?? 0);
}
