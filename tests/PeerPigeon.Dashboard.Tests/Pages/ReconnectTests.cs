using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>A page shows when its connection breaks, and reconnects by itself.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class ReconnectTests(Chromium chromium)
{
    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Page_shows_a_lost_connection_and_resumes_after_reconnecting(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using CuttableProxy wire = CuttableProxy.To(stage.Url);
        await using BrowserPage look = await (await chromium.OpenAsync(wire.Url, width)).AliveAsync();
        await look.Page.GetByLabel("Another network").FillAsync("half-typed");
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "0 of");

        await wire.CutAsync();
        ILocator lost = look.Page.GetByText("Connection to this peer lost. Trying again");
        await Assertions.Expect(lost).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");

        wire.Restore(stage.Url);
        await Assertions.Expect(lost).ToBeHiddenAsync(new() { Timeout = BrowserPage.PageTimeout });
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "1 of");

        // It is the same page, not a new one.
        await Assertions.Expect(look.Page.GetByLabel("Another network")).ToHaveValueAsync("half-typed");
        await stage.JoinAsync("gaming");
        await BrowserPage.ContainsTextAsync(look.Test("connected"), "2 of");
        Assert.Equal(1, stage.State.Pages);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Heading_shows_that_the_peer_is_gone_until_it_returns(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using CuttableProxy wire = CuttableProxy.To(stage.Url);
        await using BrowserPage look = await (await chromium.OpenAsync(wire.Url, width)).AliveAsync();
        ILocator connected = look.Page.Locator("header").GetByText("Hub connected"), gone = look.Page.Locator("header").GetByText("Peer not responding");
        await Assertions.Expect(connected).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(gone).ToBeHiddenAsync();

        await wire.CutAsync();
        await Assertions.Expect(gone).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(connected).ToBeHiddenAsync();

        wire.Restore(stage.Url);
        await Assertions.Expect(connected).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(gone).ToBeHiddenAsync();
    }

    [BrowserTheory, InlineData(502), InlineData(200)]
    public async Task Page_retries_after_the_error_page_of_a_proxy(int status)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using ErrorPage proxy = await ErrorPage.StartAsync(status);
        await using CuttableProxy wire = CuttableProxy.To(stage.Url);
        await using BrowserPage look = await (await chromium.OpenAsync(wire.Url)).AliveAsync();

        await wire.CutAsync();
        wire.Restore(proxy.Url);

        // Blazor gives up only after minutes, so trigger that state at once.
        await look.Page.EvaluateAsync(
            "() => document.getElementById('components-reconnect-modal').dispatchEvent(new CustomEvent('components-reconnect-state-changed', { detail: { state: 'failed' } }))");
        await Until.HoldsAsync(() => proxy.Asked >= 2, "second look");
        await Assertions.Expect(look.Page.GetByText("Please come back later")).ToBeHiddenAsync();

        await wire.CutAsync();
        wire.Restore(stage.Url);
        await look.AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("home"), "gaming");
        await Assertions.Expect(look.Page.Locator("header").GetByText("Hub connected")).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
    }

    [BrowserFact]
    public async Task Page_reloads_when_its_script_fails_to_load()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await chromium.OpenAsync("about:blank");
        var asked = 0;
        await look.Page.RouteAsync("**/blazor.web.js*", route => Interlocked.Increment(ref asked) == 1 ? route.FulfillAsync(new()
        {
            Status = 502
        }) : route.ContinueAsync());
        await look.Page.GotoAsync(stage.Url);
        await look.AliveAsync();
        Assert.Equal(2, asked);
    }

    [BrowserFact]
    public async Task Ended_session_leads_to_the_login_and_then_to_the_tab_that_was_clicked_meanwhile()
    {
        const string Token = "0123456789abcdef0123";
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.Token = Token);
        await using DashboardRig restarted = await DashboardRig.StartAsync(options => options.Token = Token);
        await using CuttableProxy wire = CuttableProxy.To(stage.Url);
        await using BrowserPage look = await (await chromium.OpenAsync(wire.Url)).LogInAsync(Token);

        await wire.CutAsync();
        await Assertions.Expect(look.Page.GetByText("Peer not responding")).ToBeVisibleAsync();
        await look.Tab("Log").ClickAsync();
        await Assertions.Expect(look.Page.GetByText("Peer not responding")).ToBeVisibleAsync();
        wire.Restore(restarted.Url);
        await look.LogInAsync(Token);

        Assert.Equal($"{wire.Url}/log", look.Page.Url);
    }

    [BrowserFact]
    public async Task Page_reloads_after_its_peer_restarts()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using DashboardRig restarted = await DashboardRig.StartAsync(network: "work");
        await using CuttableProxy wire = CuttableProxy.To(stage.Url);
        await using BrowserPage look = await (await chromium.OpenAsync(wire.Url)).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("home"), "gaming");

        await wire.CutAsync();
        await Assertions.Expect(look.Page.Locator("#components-reconnect-modal")).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        wire.Restore(restarted.Url);
        await BrowserPage.ContainsTextAsync(look.Test("home"), "work");
        await look.AliveAsync();
        await look.Tab("Mesh").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=chosen]"), restarted.Mesh.PeerId.ToString());
    }
}
