using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Hub;
using static Microsoft.Playwright.Assertions;

namespace PeerPigeon.Dashboard.Tests.Samples;

/// <summary>Runs the displays of the Tenants sample against replicas on PostgreSQL, behind a load balancer without sticky sessions.</summary>
[Collection(InBrowser.Name)]
[Trait("Tier", "Commit")]
public sealed class KitchenTests(Chromium chromium, Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private const string Markup = "<img src=x onerror=alert(1)><b>soup</b>";

    // It exceeds a live view's refresh, which repairs what a killed replica has not announced.
    private static readonly LocatorAssertionsToHaveTextOptions Eventually = new() { Timeout = 120_000 };

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory();
    private readonly List<TenantsProcess> _processes = [];
    private readonly List<Restaurant> _restaurants = [];
    private HubServer _hub = null!;
    private string _database = "";

    public async Task InitializeAsync() => _hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });

    public async Task DisposeAsync()
    {
        foreach (Restaurant restaurant in _restaurants)
            await restaurant.Till.DisposeAsync();
        _processes.ForEach(process => process.Dispose());
        await _hub.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [BrowserAndPostgresFact]
    public async Task Displays_of_two_tenants_stay_right_through_a_deployment_a_kill_an_outage_and_an_expired_sign_in()
    {
        TenantsProcess first = await CreateBackendAsync();
        Restaurant acme = await AddRestaurantAsync(first, "acme"), globex = await AddRestaurantAsync(first, "globex");
        TenantsProcess second = await StartReplicaAsync();
        await using CuttableProxy balancer = CuttableProxy.To(first.Url);
        balancer.Balance(first.Url, second.Url);
        await using CuttableProxy guestLine = CuttableProxy.To(balancer.Url);
        await using BrowserPage cook = await OpenAsync(acme, await LinkAsync(first, "acme", "user=anna&role=cook"), balancer);
        await using BrowserPage guest = await OpenAsync(acme, await LinkAsync(second, "acme", "user=ben&role=guest"), guestLine);
        await using BrowserPage other = await OpenAsync(globex, await LinkAsync(first, "globex", "user=cleo&role=cook"), balancer);
        await OrderEverywhereAsync(Markup);
        await Expect(cook.Page.Locator("strong > *")).ToHaveCountAsync(0);
        Assert.Equal("forbidden", await AskAsync(guest, "acme", "tickets.ready"));
        Assert.Equal("forbidden", await AskAsync(other, "acme", "tickets.list"));

        // A rolling deployment.
        TenantsProcess third = await StartReplicaAsync();
        balancer.Balance(second.Url, third.Url);
        await Task.WhenAll(first.StopAsync(), OrderEverywhereAsync("pizza"));
        TenantsProcess fourth = await StartReplicaAsync();
        balancer.Balance(third.Url, fourth.Url);
        await Task.WhenAll(second.StopAsync(), OrderEverywhereAsync("curry"));
        await MarkFirstReadyAsync(acme, cook);
        await Expect(guest.Page.Locator("#ready")).ToContainTextAsync("by anna");
        await cook.SaveScreenshotAsync("kitchen");

        // The balancer does not notice the kill.
        third.Kill();
        await OrderEverywhereAsync("pie");
        balancer.Balance(fourth.Url);

        // Chromium's offline mode lets a new WebSocket through.
        await guest.SetOfflineAsync(true);
        await guestLine.CutAsync();
        await Expect(guest.Page.Locator("#status")).ToContainTextAsync("Reconnecting");
        await MarkFirstReadyAsync(acme, cook, except: guest);
        guestLine.Restore(balancer.Url);
        await guest.SetOfflineAsync(false);
        await ExpectRightAsync(acme);

        // The cook's next sign-in is short.
        await cook.Page.GotoAsync(balancer.Url + await LinkAsync(fourth, "acme", "user=anna&role=cook&lifetime=00:00:08"));
        await Expect(cook.Page.Locator("#status")).ToContainTextAsync("signed out");
        await OrderAsync(acme, "secret");
        await ExpectRightAsync(acme, except: cook);
        await Expect(cook.Page.Locator("#cooking")).Not.ToContainTextAsync("secret");
        IPage otherTab = await cook.Page.Context.NewPageAsync();
        await otherTab.GotoAsync(balancer.Url + await LinkAsync(fourth, "acme", "user=anna&role=cook"));
        await ExpectRightAsync(acme);
        await ExpectRightAsync(globex);
    }

    private static async Task<string> LinkAsync(TenantsProcess replica, string tenant, string query) =>
        new Uri(await replica.CallAsync(HttpMethod.Post, $"tenants/{tenant}/sign-in-links?{query}")).PathAndQuery;

    private static Task<string> AskAsync(BrowserPage tab, string tenant, string topic) => tab.Page.EvaluateAsync<string>(
        """
        async ([tenant, topic]) => {
          const room = (await import('/pages/client.js')).connect('/pages', { room: tenant });
          return room.ask(topic, 1).then(() => 'allowed', error => error.code).finally(() => room.close());
        }
        """,
        new[] { tenant, topic });

    private static async Task OrderAsync(Restaurant restaurant, string dish)
    {
        string named = $"{dish} of {restaurant.Till.Mesh.NetworkName}";
        restaurant.Cooking.Add(named);
        var order = new { Id = named, Cents = 999, Dish = named };
        await restaurant.Till.Mesh.EnqueueAsync(To.Tag("role", "backend"), "orders", order, TimeSpan.FromHours(1));
    }

    private static async Task MarkFirstReadyAsync(Restaurant restaurant, BrowserPage cook, BrowserPage? except = null)
    {
        await Expect(cook.Page.Locator("#status")).ToBeEmptyAsync();
        await cook.Button("Ready").First.ClickAsync();
        restaurant.Cooking.RemoveAt(0);
        await ExpectRightAsync(restaurant, except);
    }

    private static async Task ExpectRightAsync(Restaurant restaurant, BrowserPage? except = null)
    {
        foreach (BrowserPage display in restaurant.Displays.Where(display => display != except))
            await Expect(display.Page.Locator("#cooking strong")).ToHaveTextAsync(restaurant.Cooking, Eventually);
    }

    private async Task OrderEverywhereAsync(string dish)
    {
        await Task.WhenAll(_restaurants.Select(restaurant => OrderAsync(restaurant, dish)));
        await Task.WhenAll(_restaurants.Select(restaurant => ExpectRightAsync(restaurant)));
    }

    private async Task<TenantsProcess> CreateBackendAsync()
    {
        await NpmPackage.InstallSampleAsync(Repository.PathOf("docs/samples/Tenants"));
        _database = await postgres.NewDatabaseAsync();
        using TenantsProcess creation = new(_database, _hub.Urls[0], "create-database");
        await creation.UntilSucceededAsync();
        return await StartReplicaAsync();
    }

    private async Task<TenantsProcess> StartReplicaAsync()
    {
        TenantsProcess replica = new(_database, _hub.Urls[0]);
        _processes.Add(replica);
        await replica.UntilReadyAsync();
        return replica;
    }

    private async Task<Restaurant> AddRestaurantAsync(TenantsProcess replica, string name)
    {
        MeshOptions options = new()
        {
            SignalingUrl = new Uri(_hub.Urls[0]),
            NetworkName = name,
            NetworkKey = await replica.CallAsync(HttpMethod.Put, $"tenants/{name}"),
            StatePath = Path.Combine(_state.FullName, name),
        };
        Restaurant restaurant = new(await PeerPigeonMesh.OpenAsync(options), Cooking: [], Displays: []);
        _restaurants.Add(restaurant);
        return restaurant;
    }

    private async Task<BrowserPage> OpenAsync(Restaurant restaurant, string link, CuttableProxy line)
    {
        BrowserPage display = await chromium.OpenAsync(line.Url + link, width: 390);
        restaurant.Displays.Add(display);
        return display;
    }

    private sealed record Restaurant(MeshHandle Till, List<string> Cooking, List<BrowserPage> Displays);

    private sealed class BrowserAndPostgresFactAttribute : FactAttribute
    {
        // Skipped where Chromium or PostgreSQL is not installed. CI requires both.
        public BrowserAndPostgresFactAttribute() => Skip = BrowserSetup.Missing ?? Postgres.SkipReason;
    }
}
