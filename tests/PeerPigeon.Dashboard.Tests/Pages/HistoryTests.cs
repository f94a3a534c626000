using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>A page that is opened later shows earlier events.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class HistoryTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Page_shows_events_from_before_it_was_opened()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(withHubPage: true);
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");
        await friend.Mesh.SendMessageAsync("before you came");
        await Until.HoldsAsync(() => stage.State.Mesh!.Chat.Added == 1, "message");
        string id = friend.Mesh.PeerId.ToString()[..8];
        await friend.DisposeAsync();
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 0, "end of the link");
        Assert.Equal(0, stage.State.Mesh!.Listeners);

        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log")).AliveAsync();
        ILocator log = look.Page.Locator(".log");
        await BrowserPage.ContainsTextAsync(log, $"link with {id} in gaming opened");
        await BrowserPage.ContainsTextAsync(log, $"link with {id} in gaming ended");
        await look.Tab("Messages").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Log), "before you came");

        await look.Page.GotoAsync($"{stage.HubUrl}/dashboard");
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), $"{id} is in gaming");
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), $"{id} left");
    }

    [BrowserFact]
    public async Task History_can_be_turned_off()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.KeepsHistory = false);
        // The member event follows the link, and the page would log it if it were raised after the page opened.
        TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
        stage.Mesh.MemberJoined += (_, _) => joined.TrySetResult();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => joined.Task.IsCompleted && stage.Mesh.GetStatus().ConnectedCount == 1, "linked member");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log")).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), "No events yet");
        await friend.DisposeAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), "ended");
        await Assertions.Expect(look.Page.Locator(".log")).Not.ToContainTextAsync("opened");
    }

    [BrowserFact]
    public async Task Hub_page_lists_connected_peers_and_no_unlisted_network()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(withHubPage: true);
        JoinedPeer friend = await stage.JoinAsync("work"), hidden = await stage.JoinAsync("hidden-one", isUnlisted: true);
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.HubUrl}/dashboard", 390)).AliveAsync();
        friend.Mesh.SetAllowGlobalFallback(false);
        hidden.Mesh.SetAllowGlobalFallback(false);
        ILocator peers = look.Test("peers");
        await Assertions.Expect(peers.Locator("tr")).ToHaveCountAsync(3, new() { Timeout = BrowserPage.PageTimeout });
        await BrowserPage.ContainsTextAsync(peers.Locator("tr").Filter(new() { HasText = friend.Mesh.PeerId.ToString()[..8] }), "work");
        await BrowserPage.ContainsTextAsync(peers.Locator("tr").Filter(new() { HasText = hidden.Mesh.PeerId.ToString()[..8] }), "unlisted");
        Assert.DoesNotContain("hidden-one", await look.Page.ContentAsync(), StringComparison.Ordinal);

        await friend.DisposeAsync();
        await Assertions.Expect(peers.Locator("tr")).ToHaveCountAsync(2, new() { Timeout = BrowserPage.PageTimeout });
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Typing_a_kind_into_the_filter_finds_its_lines()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 1, "member");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log")).AliveAsync();
        await look.Page.GetByLabel("Filter").FillAsync(" Member ");
        await Assertions.Expect(look.Page.Locator(".log li")).ToHaveCountAsync(1, new() { Timeout = BrowserPage.PageTimeout });
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log li"), $"{friend.Mesh.PeerId.ToString()[..8]} is in gaming");
    }
}
