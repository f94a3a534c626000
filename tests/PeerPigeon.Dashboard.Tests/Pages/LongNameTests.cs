using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>Names of maximum length without break opportunities, on a phone-sized window.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class LongNameTests(Chromium chromium)
{
    private static readonly string Long = new('W', NetworkName.MaxLength);

    [BrowserFact]
    public async Task A_name_of_64_characters_breaks_no_layout()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(
            options => options.PeerPackageDirectory = NpmPackage.Folder, Long, withHubPage: true);
        JoinedPeer friend = await stage.JoinAsync(Long, name: Long), other = await stage.JoinAsync($"{Long[..^1]}M");
        other.Mesh.SetAllowGlobalFallback(false);
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 1, "member");
        await friend.Mesh.SendMessageAsync("hello");
        await stage.Mesh.Dht.PutAsync("key", Long);
        string document = (await stage.Mesh.Storage.StoreAsync(new('W', 400), Long, new() { TimeToLive = TimeSpan.FromDays(1) })).Name;
        await Until.HoldsAsync(() => stage.State.Mesh!.Chat.Added == 1, "message");
        List<string> wide = [];
        foreach (string address in (string[])[
            .. ((string[])["network", "mesh", "members", "messages", "queue", "data", "log"]).Select(tab => $"{stage.Url}/{tab}"),
            $"{stage.HubUrl}/dashboard"])
        {
            await using BrowserPage look = await (await chromium.OpenAsync(address, 390)).AliveAsync();
            if (address.EndsWith("network", StringComparison.Ordinal))
            {
                await Assertions.Expect(look.Page.Locator(".chip")).ToHaveCountAsync(
                    DashboardOptions.DefaultQuickNetworks.Count + 2, new() { Timeout = BrowserPage.PageTimeout });
                await look.Page.Locator(".chip").Last.ClickAsync();
                await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeVisibleAsync();
                wide.AddRange(await TooWideAsync("dialog", look.Page));
                await look.Button("Back").ClickAsync();
            }

            if (address.EndsWith("data", StringComparison.Ordinal))
            {
                await look.Page.GetByLabel("Key", new() { Exact = true }).FillAsync("key");
                await look.Button("Look up").ClickAsync();
                await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=answer]"), "signature verified");
                await look.Page.GetByRole(AriaRole.List, new() { Name = "Documents" }).GetByRole(AriaRole.Button).ClickAsync();
                await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), document);
            }

            if (address.EndsWith("dashboard", StringComparison.Ordinal))
                await BrowserPage.ContainsTextAsync(look.Page.Locator(".scroll[aria-labelledby=networks]"), Long);

            wide.AddRange(await TooWideAsync(address, look.Page));
        }

        await using (BrowserPage peer = await chromium.OpenAsync($"{stage.Url}/peer", 390))
        {
            await peer.Button("Connect").ClickAsync();
            await BrowserPage.ContainsTextAsync(peer.Page.Locator("#state"), $"Waiting for a peer in {Long}");
            wide.AddRange(await TooWideAsync("peer", peer.Page));
        }

        Assert.True(wide.Count == 0, string.Join('\n', wide));
    }

    // Elements that overflow the window or their box.
    private static Task<string[]> TooWideAsync(string where, IPage page) => page.EvaluateAsync<string[]>(
        """
        where => [...document.querySelectorAll('body *')]
          .filter(e => !e.closest('svg, .sr, .skip, option') && e.getClientRects().length > 0)
          .filter(e => e.getBoundingClientRect().right > innerWidth + 1 || (e.scrollWidth > e.clientWidth + 1 && e.clientWidth > 0 && getComputedStyle(e).display !== 'inline' && e.tagName !== 'INPUT' && !e.matches('.pill')))
          .map(e => `${where}: ${e.tagName}.${e.className} ends at ${Math.round(e.getBoundingClientRect().right)}, holds ${e.scrollWidth} in ${e.clientWidth}`)
        """,
        where);
}
