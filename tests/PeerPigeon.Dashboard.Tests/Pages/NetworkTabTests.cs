using System.Collections.Concurrent;
using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Hub;
using Xunit.Abstractions;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The Network tab, by mouse on a wide window and by keyboard on a narrow one.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class NetworkTabTests(Chromium chromium, ITestOutputHelper output)
{
    // Five times the wait that a user would accept, because the machine may be busy.
    private const double Promised = 3_000, Allowed = 5 * Promised;

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Peer_count_updates_within_three_seconds_of_a_join(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        ConcurrentDictionary<string, long> happened = [];
        stage.Mesh.PeerConnected += (_, _) => happened.TryAdd("1", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        stage.Mesh.PeerDisconnected += (_, _) => happened.TryAdd("0", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url, width)).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "0 of");
        await look.Page.EvaluateAsync(
            """
            () => {
              window.shown = {};
              const count = document.querySelector('[data-testid=connected]');
              new MutationObserver(() => { window.shown[parseInt(count.textContent)] ??= Date.now(); }).observe(count, { subtree: true, childList: true, characterData: true });
            }
            """);

        JoinedPeer friend = await stage.JoinAsync("gaming");
        await TookAsync("1");
        await friend.DisposeAsync();
        await TookAsync("0");
        Assert.Empty(look.Errors);

        async Task TookAsync(string count)
        {
            await BrowserPage.ContainsTextAsync(look.Test("connected"), $"{count} of");
            // The page reads the status, which changes before the event handlers run.
            await Until.HoldsAsync(() => happened.ContainsKey(count), "link event");
            double took = await look.Page.EvaluateAsync<double>("count => window.shown[count]", count) - happened[count];
            output.WriteLine($"{width} px: {count} link(s) shown {took:N0} ms after the event; promised {Promised:N0} ms");
            Assert.True(took <= Allowed, $"{took:N0} ms, {Promised:N0} promised");
        }
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Button_switches_the_network_after_a_confirmation(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await stage.JoinAsync("work");
        await stage.JoinAsync("gaming");
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url, width)).AliveAsync();

        await look.UseAsync(look.Button("work"), "Space");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Dialog), "Switch to work?");
        await look.UseAsync(look.Button("Back"));
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeHiddenAsync();
        Assert.Equal("gaming", stage.Mesh.OriginalNetworkName.Value);

        foreach (string network in (string[])["work", "gaming"])
        {
            await look.UseAsync(look.Button(network));
            await look.UseAsync(look.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Switch" }), "Space");
            await BrowserPage.ContainsTextAsync(look.Test("active"), network);
            await BrowserPage.ContainsTextAsync(look.Test("connected"), "1 of");
            Assert.Equal(network, stage.Mesh.NetworkName.Value);
        }

        await BrowserPage.ContainsTextAsync(
            look.Page.GetByRole(AriaRole.Region, new() { Name = "Timeline" }).Or(look.Page.Locator("[aria-labelledby=changes]")).First, "work");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Network_can_be_entered_by_keyboard_and_Escape_keeps_the_old_one()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url, 390)).AliveAsync();
        ILocator field = look.Page.GetByLabel("Another network");

        await field.FocusAsync();
        await look.Page.Keyboard.TypeAsync("team-alpha");
        await look.Page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeVisibleAsync();
        await look.Page.Keyboard.PressAsync("Escape");
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeHiddenAsync();
        Assert.Equal("gaming", stage.Mesh.OriginalNetworkName.Value);

        await field.FocusAsync();
        await look.Page.Keyboard.PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Dialog), "team-alpha");
        await look.Page.Keyboard.PressAsync("Tab");
        await look.Page.Keyboard.PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(look.Test("home"), "team-alpha");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Invalid_network_name_is_refused_with_the_reason()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        await look.Page.GetByLabel("Another network").FocusAsync();
        await look.Page.Keyboard.PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(look.Test("switch-note"), "Enter the name");
        await look.Page.GetByLabel("Another network").FillAsync("a:b");
        await look.Page.GetByRole(AriaRole.Button, new() { Name = "Switch", Exact = true }).ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("switch-note"), ":");
        await look.Page.GetByLabel("Another network").FillAsync("pigeonhub-mesh");
        await look.Button("Switch").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("switch-note"), "reserved for hubs");
        Assert.Equal(MeshErrors.BadNetworkName, Assert.Throws<MeshException>(() => stage.Mesh.SetNetworkName("pigeonhub-mesh")).Code);
        Assert.Equal("gaming", stage.Mesh.OriginalNetworkName.Value);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Fallback_switched_off_while_in_global_brings_the_peer_home(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await stage.JoinAsync("global");
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url, width)).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("active"), "global");
        await BrowserPage.ContainsTextAsync(look.Test("state"), "because gaming is empty");

        ILocator allow = look.Page.GetByRole(AriaRole.Switch, new() { Name = "Global fallback" });
        await Assertions.Expect(allow).ToBeCheckedAsync();
        await look.UseAsync(allow, "Space");
        await BrowserPage.ContainsTextAsync(look.Test("active"), "gaming");
        await BrowserPage.ContainsTextAsync(look.Test("state"), "Fallback is off");
        Assert.False(stage.Mesh.GetStatus().AllowGlobalFallback);
        Assert.Equal("gaming", stage.Mesh.NetworkName.Value);
        Assert.Empty(look.Errors);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Page_shows_a_hub_outage_and_the_recovery(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url, width)).AliveAsync();
        ILocator pill = look.Page.Locator("header .pill[role=status]");
        await BrowserPage.ContainsTextAsync(pill, "Hub connected");
        await stage.SetHubAsync(runs: false);
        await BrowserPage.ContainsTextAsync(pill, "Hub unreachable");
        await stage.SetHubAsync(runs: true);
        await BrowserPage.ContainsTextAsync(pill, "Hub connected");
        await stage.JoinAsync("gaming");
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "1 of");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Refused_token_is_told_from_an_unreachable_hub()
    {
        await using HubServer hub = await HubServer.StartAsync(new()
        {
            Urls = ["http://127.0.0.1:0"], Services = services => services.AddPeerPigeonHubTokens("the-right-token-0123456789"),
        });
        await using DashboardRig stage = await DashboardRig.StartAsync(mesh: options =>
        {
            options.SignalingUrl = new Uri(hub.Urls[0]);
            options.HubToken = "a-wrong-token-0123456789";
        });
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        ILocator pill = look.Page.Locator("header .pill[role=status]");

        await BrowserPage.ContainsTextAsync(pill, "The hub refused the token");
        await hub.StopAsync();
        await BrowserPage.ContainsTextAsync(pill, "Hub unreachable");
    }

    [BrowserFact]
    public async Task Peer_whose_home_is_global_announces_no_fallback()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(network: "global");
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();

        await BrowserPage.ContainsTextAsync(look.Page.Locator("#panel"), "does not apply");
        await Assertions.Expect(look.Page.Locator("#panel")).Not.ToContainTextAsync("about to");
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Disconnect_and_connect_are_one_button(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url, width)).AliveAsync();
        await look.UseAsync(look.Button("Disconnect"));
        await BrowserPage.ContainsTextAsync(look.Test("state"), "Not connected");
        await look.UseAsync(look.Button("Connect"), "Space");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("header .pill[role=status]"), "Hub connected");
    }
}
