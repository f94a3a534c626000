using System.Collections.Concurrent;
using Microsoft.Playwright;
using PeerPigeon.Dashboard.Ring;
using PeerPigeon.Dashboard.Tests.ByHand;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Interop.Tests.Browser;

namespace PeerPigeon.Dashboard.Tests.Pages;

[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class FleetTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Server_with_500_leaves_shows_its_traffic_and_bounded_lists_that_can_be_paged_and_searched()
    {
        await using DashboardRig rig = await DashboardRig.StartAsync(options => options.Mesh = PassiveMesh.Server(leaves: 500));
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/network")).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "500 as a server");
        await BrowserPage.ContainsTextAsync(look.Test("traffic").Locator("tr").Nth(1), "78.9 kB");

        await look.Tab("Members").ClickAsync();
        await HasRowsAsync(look.Test("members"), 50);
        await look.Button("Next").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("page"), "51 to 100 of 500");
        await BrowserPage.ContainsTextAsync(look.Test("members"), "shop-051");
        await look.Page.GetByLabel("Search members").FillAsync("leaf shop-49");
        await HasRowsAsync(look.Test("members"), 10);

        await look.Tab("Mesh").ClickAsync();
        await HasRowsAsync(look.Test("links"), 20);
        await BrowserPage.ContainsTextAsync(look.Test("link-counts"), "501 links: 50 relayed, 1 on demand");
        await BrowserPage.ContainsTextAsync(look.Test("omitted"), $"{501 - RingPlan.MaxPeers} more peers");
        await look.Button("Next").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("page"), "21 to 40 of 501");
        await look.Page.GetByLabel("Search links").FillAsync("on-demand");
        await HasRowsAsync(look.Test("links"), 1);
        await BrowserPage.ContainsTextAsync(look.Test("links"), "shop-500");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Updates_of_a_page_are_no_larger_with_5000_leaves_than_with_500()
    {
        int some = await LargestUpdateAsync(leaves: 500), many = await LargestUpdateAsync(leaves: 5000);

        Assert.InRange(some, 1, 400_000);
        Assert.InRange(many, 1, some * 11 / 10);
    }

    private async Task<int> LargestUpdateAsync(int leaves)
    {
        await using DashboardRig rig = await DashboardRig.StartAsync(options => options.Mesh = PassiveMesh.Server(leaves));
        await using BrowserPage look = await chromium.OpenAsync($"{rig.Url}/network");
        ConcurrentBag<int> sizes = [];
        look.Page.WebSocket += (_, socket) => socket.FrameReceived += (_, frame) => sizes.Add(frame.Binary?.Length ?? 0);
        await look.Page.GotoAsync($"{rig.Url}/members");
        await HasRowsAsync(look.Test("members"), 50);
        await look.Tab("Mesh").ClickAsync();
        await look.AliveAsync();
        await look.Page.GetByLabel("Search links").FillAsync("on-demand");
        await HasRowsAsync(look.Test("links"), 1);
        return sizes.Max();
    }

    private static Task HasRowsAsync(ILocator body, int rows) =>
        Assertions.Expect(body.Locator("tr")).ToHaveCountAsync(rows, new() { Timeout = BrowserPage.PageTimeout });
}
