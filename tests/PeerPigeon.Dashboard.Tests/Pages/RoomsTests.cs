using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class RoomsTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Two_hundred_rooms_are_paged_and_searched_with_the_troubled_one_first()
    {
        await using DashboardRig rig = await DashboardRig.StartAsync();
        Task<MeshHandle> OpenAsync(string name, string hub) =>
            rig.State.Registry!.OpenAsync(name, new MeshOptions { NetworkName = name, SignalingUrl = new Uri(hub), AllowGlobalFallback = false });
        await Task.WhenAll(Enumerable.Range(100, 199).Select(number => OpenAsync($"room-{number}", rig.HubUrl)));
        MeshHandle troubled = await OpenAsync("z<b>bold</b>", $"{rig.Url}/no-hub");
        await rig.JoinAsync("room-250");
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms")).AliveAsync();
        ILocator rows = look.Test("rooms").Locator("tr"), heading = look.Page.Locator("#rooms");

        await Assertions.Expect(heading).ToHaveTextAsync("200 open rooms, 1 with trouble");
        await Assertions.Expect(rows).ToHaveCountAsync(25);
        await Assertions.Expect(rows.First).ToContainTextAsync("z<b>bold</b>");

        await troubled.DisposeAsync();
        await look.Page.GetByLabel("Search rooms").FillAsync("room-250");

        await Assertions.Expect(heading).ToHaveTextAsync("199 open rooms");
        await Assertions.Expect(rows).ToHaveCountAsync(1);
        await Assertions.Expect(rows.Locator(".num")).ToHaveTextAsync(["2 peers", "1 link"]);
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Network_tab_counts_only_peers_and_links()
    {
        await using DashboardRig rig = await DashboardRig.StartAsync();
        await rig.JoinAsync("gaming");
        await using BrowserPage look = await (await chromium.OpenAsync(rig.Url)).AliveAsync();

        await Assertions.Expect(look.Page.Locator(".numbers dt")).ToHaveTextAsync(["Peers", "Links", "Messages"]);
        await Assertions.Expect(look.Test("peers")).ToHaveTextAsync("2 including this one");
    }
}
