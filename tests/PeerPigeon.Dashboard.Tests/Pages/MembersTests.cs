using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class MembersTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Members_are_shown_by_name_searched_and_listed_after_they_leave()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await stage.JoinAsync("gaming", name: "<b>office</b>");
        JoinedPeer edge = await stage.JoinAsync("gaming", name: "edge-1");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/mesh", 390)).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator($"#p-{edge.Mesh.PeerId}"), "edge-1");
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Link, new() { Name = "Join in this browser" })).ToBeInViewportAsync();

        await look.Tab("Members").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("members"), "<b>office</b>");
        await look.Page.GetByLabel("Search members").FillAsync("edge");
        await Assertions.Expect(look.Test("members").Locator("tr")).ToHaveCountAsync(1, new() { Timeout = BrowserPage.PageTimeout });
        await BrowserPage.ContainsTextAsync(look.Test("members"), "role=player");

        await edge.DisposeAsync();
        await BrowserPage.ContainsTextAsync(look.Test("left"), "edge-1");
        Assert.Empty(look.Errors);
    }
}
