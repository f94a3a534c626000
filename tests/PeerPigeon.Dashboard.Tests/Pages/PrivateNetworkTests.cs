using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Transport;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The tabs of a peer that has a network key.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class PrivateNetworkTests(Chromium chromium)
{
    private readonly string _key = NetworkKey.Create().ToText();

    [BrowserFact]
    public async Task A_broadcast_is_readable_by_members_only_and_a_direct_message_is_encrypted()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(network: "payroll", key: _key);
        JoinedPeer member = await stage.JoinAsync("payroll", key: _key);
        await member.Mesh.SendMessageAsync("to all");
        await member.Mesh.SendDirectMessageAsync(stage.Mesh.PeerId, "to you");

        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/messages")).AliveAsync();

        await Assertions.Expect(look.Page.Locator(".line footer")).ToContainTextAsync(
            [", readable by members only,", ", encrypted,"], new() { Timeout = BrowserPage.PageTimeout });
    }

    [BrowserFact]
    public async Task A_quick_network_keeps_the_peer_private()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(network: "payroll", key: _key);
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        await Assertions.Expect(look.Page.Locator(".chip")).ToHaveTextAsync(["gaming", "work", "family", "test", "payroll"]);

        await look.Button("payroll").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("switch-note"), "payroll is already the home network.");
        await look.Button("work").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Dialog), "It keeps its network key");
        await look.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Switch" }).ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Test("home"), "work");
        Assert.True(stage.Mesh.OriginalNetworkName.IsPrivate);
    }
}
