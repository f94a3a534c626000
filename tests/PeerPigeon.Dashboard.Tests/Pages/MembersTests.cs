using Microsoft.Playwright;
using PeerPigeon.Actors;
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

    [BrowserFact]
    public async Task Relayed_and_forwarded_members_are_shown_with_their_paths()
    {
        const string Relayed = "peerpigeon.webrtc.relay = always";
        await using DashboardRig stage = await DashboardRig.StartAsync(links: "webrtc", settings: $"{Relayed}\npeerpigeon.hub.nat-traversal = on");
        await stage.JoinAsync(mesh => Join(mesh, "near"), links: "webrtc, direct", Relayed);

        // It has no kind of link in common with the dashboard's peer.
        await stage.JoinAsync(mesh => Join(mesh, "far"), links: "direct");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/members")).AliveAsync();

        await Assertions.Expect(look.Test("members").Locator("td:nth-child(4)")).ToHaveTextAsync(["forwarded by others", "relay"]);

        void Join(MeshOptions mesh, string name)
        {
            mesh.NetworkName = "gaming";
            mesh.Name = name;
            mesh.SignalingUrl = new Uri(stage.HubUrl);
        }
    }
}
