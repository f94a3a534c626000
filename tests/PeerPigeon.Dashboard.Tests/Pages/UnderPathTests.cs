using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The pages behind a reverse proxy with a path prefix, with and without <c>X-Forwarded-Prefix</c>.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class UnderPathTests(Chromium chromium)
{
    private const string Token = "0123456789abcdef0123";

    [BrowserTheory, InlineData(false), InlineData(true)]
    public async Task Node_and_hub_pages_work_under_a_path_base(bool isNamed)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.Token = Token, withHubPage: true, proxy: new(isNamed));
        foreach ((string start, string tab) in ((string, string)[])[
            ($"{stage.Url}{UnderPath.Path}/", "mesh"), ($"{stage.HubUrl}{UnderPath.Path}/dashboard", "hub")])
        {
            await using BrowserPage look = await chromium.OpenAsync(start);
            await look.Page.GetByLabel("Token").FillAsync(Token);
            await look.Button("Open").ClickAsync();
            await look.AliveAsync();
            Assert.Equal($"{start.TrimEnd('/')}/", look.Page.Url);

            await look.Page.GetByRole(AriaRole.Tab).Last.ClickAsync();
            await look.Page.Locator($"#tab-{tab}").ClickAsync();
            await Assertions.Expect(look.Page).ToHaveURLAsync($"{start.TrimEnd('/')}/{tab}");
            await look.Page.ReloadAsync();
            await look.AliveAsync();

            // Also without a trailing slash, and with the earlier cookie.
            await look.Page.GotoAsync(start);
            await look.AliveAsync();
        }
    }

    [BrowserFact]
    public async Task Deep_link_works_behind_a_proxy_that_terminates_TLS_and_has_a_prefix()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options =>
        {
            options.Token = Token;
            options.AuthorizeRoom = (_, _) => ValueTask.FromResult(true);
        });
        await stage.State.Registry!.OpenAsync("a?b c", new MeshOptions { NetworkName = "acme", SignalingUrl = new Uri(stage.HubUrl) });
        await using Nginx proxy = await Nginx.StartAsync(stage.Url);
        string asked = $"{proxy.Url}rooms/a%3Fb%20c/data?new=True";

        await using BrowserPage look = await (await chromium.OpenAsync(asked)).LogInAsync(Token);

        Assert.Equal(asked, look.Page.Url);
        BrowserContextCookiesResult cookie = (await look.Page.Context.CookiesAsync())
            .Single(one => one.Name.StartsWith("pigeon", StringComparison.Ordinal));
        Assert.Equal((true, "/p2p"), (cookie.Secure, cookie.Path));
        await look.Button("Create").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "Enter a name first");
        await look.Page.GotoAsync($"{proxy.Url}log");
        await look.AliveAsync();
    }

    [BrowserFact]
    public async Task Browser_peer_finds_the_hub_of_its_host_under_the_path_base()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(
            options => options.PeerPackageDirectory = NpmPackage.Folder, withHubPage: true, proxy: new(IsNamed: false));
        await using BrowserPage look = await chromium.OpenAsync($"{stage.HubUrl}{UnderPath.Path}/dashboard/peer");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#hub"), $"ws{stage.HubUrl[4..]}{UnderPath.Path}/");
        await look.Button("Connect").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#state"), "Waiting for a peer in global");
    }
}
