using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class RoomPageTests(Chromium chromium)
{
    private const string OddName = "Müller <b>/ 100%41 #1?";

    [BrowserTheory]
    [InlineData(1280)]
    [InlineData(390)]
    public async Task Row_opens_the_tabs_of_its_room(int width)
    {
        await using DashboardRig rig = await StartAsync();
        MeshHandle room = await OpenAsync(rig, OddName, "mueller");
        await room.Mesh.Storage.StoreAsync("room-prices", 4, new() { TimeToLive = TimeSpan.FromDays(1) });
        await rig.Mesh.Storage.StoreAsync("host-prices", 5, new() { TimeToLive = TimeSpan.FromDays(1) });
        await rig.JoinAsync("mueller", name: "till-1");
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms", width)).AliveAsync();

        await look.UseAsync(look.Test("rooms").GetByRole(AriaRole.Link, new() { Name = OddName }));

        await Assertions.Expect(look.Test("active")).ToHaveTextAsync("mueller");
        await Assertions.Expect(look.Page.Locator("#switch, #listed, [role=switch], .aside")).ToHaveCountAsync(0);
        foreach ((string tab, string text) in ((string, string)[])
            [("Mesh", "till-1"), ("Members", "till-1"), ("Messages", "mueller"), ("Queue", ""), ("Log", "is in mueller"), ("Data", "room-prices")])
        {
            await look.UseAsync(look.Tab(tab));
            await Assertions.Expect(look.Page).ToHaveTitleAsync($"{tab} · {OddName} · PeerPigeon");
            await Assertions.Expect(look.Tab(tab)).ToHaveAttributeAsync("aria-selected", "true");
            await BrowserPage.ContainsTextAsync(look.Page.Locator("#panel"), text);
            Assert.True(await look.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), tab);
        }

        await look.UseAsync(look.Page.GetByRole(AriaRole.Button, new() { Name = "room-prices" }));
        await Assertions.Expect(look.Page.Locator("#document")).ToHaveTextAsync("room-prices");
        await look.Page.ReloadAsync();
        await look.AliveAsync();
        await Assertions.Expect(look.Page.Locator("#document")).ToHaveTextAsync("room-prices");
        await Assertions.Expect(look.Page.Locator("body")).Not.ToContainTextAsync("host-prices");
        await BrowserPage.ContainsTextAsync(look.Test("room"), OddName);
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Page_follows_a_room_that_closes_and_reopens()
    {
        await using DashboardRig rig = await StartAsync();
        MeshHandle room = await OpenAsync(rig, "acme", "first");
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms/acme/network")).AliveAsync();

        await room.DisposeAsync();
        await BrowserPage.ContainsTextAsync(look.Test("no-room"), "The room “acme” is not open");
        await OpenAsync(rig, "acme", "second");

        await Assertions.Expect(look.Test("active")).ToHaveTextAsync("second");
        await look.AliveAsync();
        Assert.Equal(1, rig.State.Pages);
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Refused_room_is_not_listed_and_cannot_be_reached_by_navigating()
    {
        await using DashboardRig rig = await StartAsync();
        await OpenAsync(rig, "acme", "acme");
        await OpenAsync(rig, "secret", "secret-network");
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms")).AliveAsync();
        await Assertions.Expect(look.Page.Locator("#rooms")).ToHaveTextAsync("1 open room");

        await look.Page.EvaluateAsync("Blazor.navigateTo('rooms/secret/data')");

        await BrowserPage.ContainsTextAsync(look.Test("no-room"), "No access to this room");
        using HttpClient http = new();
        using HttpResponseMessage refused = await http.GetAsync($"{rig.Url}/rooms/secret/network");
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        Assert.DoesNotContain("secret-network", await refused.Content.ReadAsStringAsync());
    }

    [BrowserFact]
    public async Task Dashboard_without_a_callback_opens_no_room()
    {
        await using DashboardRig rig = await DashboardRig.StartAsync();
        await OpenAsync(rig, "acme", "acme");
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms")).AliveAsync();
        await Assertions.Expect(look.Test("rooms").GetByRole(AriaRole.Link)).ToHaveCountAsync(0);

        await look.Page.EvaluateAsync("Blazor.navigateTo('rooms/acme/data')");

        await BrowserPage.ContainsTextAsync(look.Test("no-room"), "No access to this room");
        using HttpClient http = new();
        using HttpResponseMessage absent = await http.GetAsync($"{rig.Url}/rooms/acme/data");
        Assert.Equal(HttpStatusCode.NotFound, absent.StatusCode);
    }

    [BrowserFact]
    public async Task Hub_outage_is_reported_once_for_all_rooms()
    {
        await using DashboardRig rig = await StartAsync();
        await Task.WhenAll(Enumerable.Range(1, 3).Select(number => OpenAsync(rig, $"room-{number}", $"room-{number}")));
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms")).AliveAsync();

        await rig.SetHubAsync(runs: false);

        await BrowserPage.ContainsTextAsync(look.Test("hub-outage"), "3 rooms cannot reach the hub");
        await Assertions.Expect(look.Test("rooms").Locator("td:nth-child(2)")).ToHaveTextAsync(["No hub", "No hub", "No hub"]);
    }

    [BrowserFact]
    public async Task Host_without_a_mesh_shows_why_its_permitted_rooms_are_not_open()
    {
        BrokenTenants tenants = new();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(tenants).AddMeshRooms<BrokenTenants>().AddPeerPigeonDashboard(HideSecret);
        await using WebApplication app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapPeerPigeonDashboard("/pigeon");
        await app.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{app.Urls.First()}/pigeon")).AliveAsync();

        await BrowserPage.ContainsTextAsync(look.Test("unopened"), "acme is not open");
        await Assertions.Expect(look.Page.Locator("#rooms")).ToHaveTextAsync("0 open rooms, 1 not open, 1 with trouble");
        tenants.IsDown = true;
        await Assert.ThrowsAsync<IOException>(() => app.Services.GetRequiredService<MeshRegistry>().RefreshAsync());

        await BrowserPage.ContainsTextAsync(look.Test("list-problems"), "the database is down");
        await Assertions.Expect(look.Test("unopened")).Not.ToContainTextAsync("secret is");
        await look.Page.GotoAsync($"{app.Urls.First()}/pigeon/rooms/acme/queue");
        await BrowserPage.ContainsTextAsync(look.Test("no-room"), "it cannot open");
        await look.Page.GotoAsync($"{app.Urls.First()}/pigeon/no/such/page");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("main"), "Page not found");
        await look.Page.GetByRole(AriaRole.Link, new() { Name = "Back to the start" }).ClickAsync();
        await look.AliveAsync();
    }

    [BrowserFact]
    public async Task Disconnected_room_counts_as_trouble()
    {
        await using DashboardRig rig = await StartAsync();
        MeshHandle room = await OpenAsync(rig, "acme", "acme");
        await room.Mesh.DisconnectAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms")).AliveAsync();

        await Assertions.Expect(look.Page.Locator("#rooms")).ToHaveTextAsync("1 open room, 1 with trouble");
    }

    [BrowserFact]
    public async Task Signed_in_user_sees_only_its_tenant_until_the_sign_in_expires()
    {
        await using DashboardRig rig = await DashboardRig.StartAsync(
            options =>
            {
                options.AuthorizationPolicy = "staff";
                options.AuthorizeRoom = (user, room) => ValueTask.FromResult(user.HasClaim("tenant", room));
            },
            host: CookieSignIn.AddTo);
        await OpenAsync(rig, "acme", "acme");
        await OpenAsync(rig, "globex", "globex");
        await using BrowserPage look = await chromium.OpenAsync($"{rig.Url}/rooms/acme/log");

        await look.Page.GetByLabel("Tenant").FillAsync("acme");
        await look.Button("Sign in").ClickAsync();
        await look.AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), "connected to");
        await look.Page.EvaluateAsync("Blazor.navigateTo('rooms/globex/queue')");
        await BrowserPage.ContainsTextAsync(look.Test("no-room"), "No access to this room");

        await Assertions.Expect(look.Page.GetByLabel("Tenant")).ToBeVisibleAsync();
        Assert.Contains(Uri.EscapeDataString("/rooms/globex/queue"), look.Page.Url);
    }

    [BrowserFact]
    public async Task Each_room_has_its_own_drafts()
    {
        await using DashboardRig rig = await StartAsync();
        await OpenAsync(rig, "acme", "shop");
        await OpenAsync(rig, "globex", "shop");
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms/acme/messages")).AliveAsync();
        ILocator field = look.Page.GetByLabel("Message", new() { Exact = true });
        await field.FillAsync("for acme");

        await look.Page.EvaluateAsync("Blazor.navigateTo('rooms/globex/messages')");
        await BrowserPage.ContainsTextAsync(look.Test("room"), "globex");
        await Assertions.Expect(field).ToHaveValueAsync("");
        await field.FillAsync("for globex");
        await look.Page.GoBackAsync();

        await Assertions.Expect(field).ToHaveValueAsync("for acme");
    }

    private static Task<DashboardRig> StartAsync() => DashboardRig.StartAsync(HideSecret);

    private static void HideSecret(DashboardOptions options) => options.AuthorizeRoom = (_, room) => ValueTask.FromResult(room != "secret");

    private static Task<MeshHandle> OpenAsync(DashboardRig rig, string name, string network) => rig.State.Registry!.OpenAsync(
        name, new MeshOptions { NetworkName = network, SignalingUrl = new Uri(rig.HubUrl), AllowGlobalFallback = false });

    /// <summary>Lists two rooms whose key is invalid.</summary>
    private sealed class BrokenTenants : IRoomSource
    {
        public bool IsDown { get; set; }

        public Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken) => IsDown
            ? throw new IOException("the database is down")
            : Task.FromResult<IReadOnlyDictionary<string, MeshOptions>>(
                ((string[])["acme", "secret"]).ToDictionary(name => name, _ => new MeshOptions { NetworkKey = "no key" }, StringComparer.Ordinal));

        public Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
