using System.Collections.Concurrent;
using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Ring;
using PeerPigeon.Dashboard.Tests.ByHand;
using PeerPigeon.Dashboard.Tests.Host;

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

    [BrowserFact]
    public async Task Managed_network_of_500_opens_on_its_offline_and_troubled_members()
    {
        PassiveMesh office = PassiveMesh.Office(shops: 500);
        await using DashboardRig rig = await DashboardRig.StartAsync(options => options.Mesh = office);
        await using BrowserPage look = await (await chromium.OpenAsync(rig.Url)).AliveAsync();
        ILocator rows = look.Test("fleet").Locator("tr");

        await Assertions.Expect(look.Tab("Members")).ToHaveAttributeAsync("aria-selected", "true");
        await BrowserPage.ContainsTextAsync(look.Test("fleet-summary"), "2 offline 1 with problems 498 healthy");
        await HasRowsAsync(look.Test("fleet"), 50);
        await Assertions.Expect(rows).ToContainTextAsync(["it stopped answering", "3 days ago", "Remedy: free disk space", "this peer"]);
        await Assertions.Expect(look.Page.Locator(".top .good, .counts .good")).ToHaveCountAsync(0);
        await look.Button("Next").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("page"), "51 to 100 of 501");
        await look.Page.GetByLabel("Search members").FillAsync("disk");
        await HasRowsAsync(look.Test("fleet"), 2);

        MeshStatus.Problem markup = new("disk", "<b>disk</b>", "run `<i>it</i>`");
        office.Problems = [markup];
        office.Table = [.. office.Table.Select(shop => shop.Name == "shop-499" ? shop with { Agent = "<b>1</b>", Problems = [markup] } : shop)];
        await BrowserPage.ContainsTextAsync(rows.Last, "<b>1</b>");
        await BrowserPage.ContainsTextAsync(look.Test("own-problems"), "<b>disk</b> Remedy: run <i>it</i>");
        foreach (int width in (int[])[390, 1280])
        {
            await look.Page.SetViewportSizeAsync(width, 860);
            await look.Page.EmulateMediaAsync(new() { ColorScheme = width == 390 ? ColorScheme.Dark : ColorScheme.Light });
            Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
            Assert.True(await look.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"), $"wider than {width}");
        }

        await look.Tab("Network").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("active"), "chain");
        await BrowserPage.ContainsTextAsync(look.Test("fleet-alarm"), "2 offline");
        await BrowserPage.ContainsTextAsync(look.Test("own-problems"), "This peer has 1 problem");
        await Assertions.Expect(look.Page.GetByText("Switch network")).ToHaveCountAsync(0);

        (office.Problems, office.Table) = ([], [office.Table[0]]);
        await Assertions.Expect(look.Page.Locator(".top .good")).ToBeVisibleAsync();
        await Assertions.Expect(look.Test("own-problems").Or(look.Test("fleet-alarm"))).ToHaveCountAsync(0);
        Assert.Empty(look.Errors);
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
