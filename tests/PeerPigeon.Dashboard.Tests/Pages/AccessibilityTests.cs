using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>Checks every tab with axe-core, in both widths and both themes, and checks for overflow and layout shifts.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class AccessibilityTests(Chromium chromium)
{
    private static readonly string[] Tabs = ["network", "mesh", "members", "messages", "queue", "data", "log"];

    [BrowserTheory, InlineData(1280, false), InlineData(1280, true), InlineData(390, false), InlineData(390, true)]
    public async Task No_tab_has_an_accessibility_violation_or_horizontal_overflow(int width, bool dark)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(withHubPage: true);
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 1, "member");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log", width, dark)).AliveAsync();
        await friend.Mesh.SendMessageAsync("hello");
        await friend.Mesh.SendDirectMessageAsync(stage.Mesh.PeerId, "hello, you");
        await stage.Mesh.Dht.PutAsync("key", 1);
        foreach (string address in (string[])[.. Tabs.Select(tab => $"{stage.Url}/{tab}"), $"{stage.HubUrl}/dashboard"])
        {
            await look.Page.GotoAsync(address);
            await look.AliveAsync();
            Assert.Equal("", await ViolationsAsync(look.Page));
            Assert.True(
                await look.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"), $"{address} is wider than {width}");
        }

        await look.Page.GotoAsync($"{stage.Url}/network");
        await look.AliveAsync();
        await look.Page.GetByLabel("Another network").FillAsync("work");
        await look.Button("Switch").ClickAsync();
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeVisibleAsync();
        Assert.Equal("", await ViolationsAsync(look.Page));
        Assert.Empty(look.Errors);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Layout_does_not_shift_during_startup_or_when_peers_join_and_leave(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await stage.JoinAsync("gaming");
        await using BrowserPage look = await chromium.OpenAsync("about:blank", width);
        await look.Page.AddInitScriptAsync(
            """
            window.shift = 0;
            window.moved = [];
            new PerformanceObserver(list => {
              for (const entry of list.getEntries().filter(entry => !entry.hadRecentInput)) {
                window.shift += entry.value;
                window.moved.push(...entry.sources.map(s => `${s.node?.nodeName}.${s.node?.className} ${s.previousRect.y}->${s.currentRect.y}`));
              }
            }).observe({ type: 'layout-shift', buffered: true });
            """);
        await look.Page.GotoAsync($"{stage.Url}/network");
        await look.AliveAsync();
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "1 of");
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "2 of");
        await friend.DisposeAsync();
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "1 of");
        double shift = await look.Page.EvaluateAsync<double>("() => window.shift");
        string moved = await look.Page.EvaluateAsync<string>("() => window.moved.join(', ')");
        Assert.True(shift < 0.1, $"the layout shifted by {shift}: {moved}");
    }

    // Empty if there are no violations; otherwise each violation, its location and its fix.
    internal static async Task<string> ViolationsAsync(IPage page)
    {
        string script = await File.ReadAllTextAsync(Path.Combine(NpmPackage.Folder, "node_modules", "axe-core", "axe.min.js"));
        if (!await page.EvaluateAsync<bool>("() => window.axe !== undefined"))
            await page.EvaluateAsync(script);
        return await page.EvaluateAsync<string>(
            """
            async () => (await axe.run(document, { resultTypes: ['violations'] })).violations
              .flatMap(v => v.nodes.map(n => `${v.id}: ${n.target} ${n.failureSummary}`)).join('\n')
            """);
    }
}
