using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests.Isolation;

/// <summary>
/// The part of the isolation tests that needs a web server. Tenants use the HTTP API of one host while their rooms close and reopen at random.
/// Everything that a tenant writes contains its mark, which no other tenant may ever read (docs/internals/test-suites.md).
/// </summary>
[Trait("Category", "Long")]
[Trait("Tier", "Commit")]
public sealed class IsolationTests
{
    private const int Steps = 90;

    // Names that a careless decoder or comparison would confuse.
    private static readonly string[] Tenants = ["a/b", "a%2Fb", "A/B"];

    private static readonly ApiRoute[] Routes = [.. NodeApiEndpoints.Describe()];

    /// <summary>The seeds in <c>ISOLATION_SEEDS</c>, such as 7 or 1-300.</summary>
    public static TheoryData<int> SeedRange()
    {
        string seeds = Environment.GetEnvironmentVariable("ISOLATION_SEEDS") ?? "1";
        int[] range = [.. seeds.Split('-').Select(seed => int.Parse(seed, CultureInfo.InvariantCulture))];
        return [.. Enumerable.Range(range[0], range[^1] - range[0] + 1)];
    }

    [Fact]
    public async Task Every_route_refuses_another_tenant_as_if_the_room_did_not_exist()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForTenants);
        await host.OpenAsync("acme");
        host.SignIn("globex");

        foreach (ApiRoute route in Routes)
        {
            string[] methods = route.Method == "GET" ? ["GET", "HEAD"] : [route.Method];
            foreach (string method in methods)
            {
                (HttpStatusCode status, string text) = await SendAsync(host, method, "acme", PathOf(route));
                (HttpStatusCode absentStatus, string absentText) = await SendAsync(host, method, "absent", PathOf(route));

                Assert.Equal((status, text), (absentStatus, absentText.Replace("absent", "acme", StringComparison.Ordinal)));
                if (method == route.Method)
                    Assert.Equal(route.IsForRooms ? HttpStatusCode.Forbidden : HttpStatusCode.NotFound, status);
            }
        }
    }

    [Fact]
    public async Task Callback_that_permits_every_room_does_not_lift_the_token_for_a_user()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll with { Token = RoomHost.Token });
        await host.OpenAsync("acme");
        host.SignIn("globex");

        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(host, "GET", "acme", "/api/storage")).Status);
    }

    [Theory]
    [MemberData(nameof(SeedRange))]
    public async Task Named_networks_hold_for_the_HTTP_API_of_rooms(int seed)
    {
        Random random = new(seed);
        DirectoryInfo state = Directory.CreateTempSubdirectory();
        try
        {
            await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
            await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForTenants);
            Tenant[] tenants = [.. Tenants.Select((name, number) => new Tenant(host, name, $"mark{number}", new Uri(hub.Urls[0]), state.FullName))];
            foreach (Tenant tenant in tenants)
                await tenant.ReopenAsync();

            for (var step = 0; step < Steps; step++)
            {
                Tenant tenant = tenants[random.Next(tenants.Length)];
                host.SignIn(tenant.Name);
                await (random.Next(10) switch
                {
                    0 => tenant.ReopenAsync(),
                    < 3 => host.SendAsync("GET", $"{RoomHost.PathOf(random.GetItems([.. Tenants.Except([tenant.Name])], 1)[0])}/api/storage", 403),
                    < 5 => tenant.ReadAsync(),
                    _ => tenant.WriteAsync(step),
                });
            }

            foreach (Tenant tenant in tenants)
            {
                host.SignIn(tenant.Name);
                await tenant.WriteAsync(Steps);
                await tenant.ReadAsync();
                await tenant.CloseAsync();
            }

            foreach (Tenant tenant in tenants)
                tenant.AssertSawOnlyItself(tenants);
        }
        finally
        {
            state.Delete(recursive: true);
        }
    }

    private static string PathOf(ApiRoute route) => Regex.Replace(route.Path, @"\{[^}]+\}", "shared", RegexOptions.None, TimeSpan.FromSeconds(5));

    private static async Task<(HttpStatusCode Status, string Text)> SendAsync(ApiHost host, string method, string room, string path)
    {
        using HttpRequestMessage request = new(new HttpMethod(method), RoomHost.PathOf(room) + path);
        using HttpResponseMessage response = await host.Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>A tenant's room, and all that its user has read from the API. All tenants use the same document names and topics.</summary>
    private sealed class Tenant(ApiHost host, string name, string mark, Uri hub, string state)
    {
        private readonly string _api = $"{RoomHost.PathOf(name)}/api";
        private readonly List<string> _responses = [];
        private readonly List<Task<string>> _streams = [];
        private readonly ConcurrentQueue<string> _events = [];
        private readonly TaskCompletionSource _firstEvent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private MeshHandle? _room;

        public string Name => name;

        private string Mark => mark;

        public async Task ReopenAsync()
        {
            await CloseAsync();
            MeshOptions options = new()
            {
                NetworkName = $"{mark}-network", Name = $"{mark}-backend", SignalingUrl = hub, AllowGlobalFallback = false,
                StatePath = Path.Combine(state, mark),
            };
            _room = await host.Registry().OpenAsync(name, options);

            // One subscriber has the same name in all rooms, and one shows whose registry is listed.
            _room.AddHandler("paid", OnEvent, new ReceiveOptions { Subscriber = "billing" });
            _room.AddHandler("paid", OnEvent, new ReceiveOptions { Subscriber = $"{mark}-subscriber" });
            await _room.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(TimeSpan.FromMinutes(1));
            host.SignIn(name);
            foreach (string stream in (string[])["events", "subscribe?topic=news", "storage?watch=true"])
            {
                HttpResponseMessage response = await host.Http.GetAsync($"{_api}/{stream}", HttpCompletionOption.ResponseHeadersRead);
                _streams.Add(response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
            }
        }

        public async Task CloseAsync()
        {
            if (_room is not null)
                await _room.DisposeAsync();
            await Task.WhenAll(_streams).WaitAsync(TimeSpan.FromMinutes(1));
        }

        public async Task WriteAsync(int step)
        {
            await WriteAsync("PUT", "storage/shared", $"\"{mark}-document-{step}\"");
            await WriteAsync("PUT", "dht/shared", $"\"{mark}-record-{step}\"");
            await WriteAsync("POST", "publish", $$"""{"topic":"news","content":"{{mark}}-publication-{{step}}"}""");
            await WriteAsync("POST", "enqueue", $$"""{"tag":"role=till","topic":"{{mark}}-durable","content":{{step}},"expiresInSeconds":3600}""");
            await WriteAsync("POST", "enqueue", $$"""{"subscribers":true,"topic":"paid","content":"{{mark}}-event","expiresInSeconds":3600}""");
            await _firstEvent.Task.WaitAsync(TimeSpan.FromMinutes(1));
        }

        public async Task ReadAsync()
        {
            string[] streams = ["/api/events", "/api/subscribe"];
            foreach (ApiRoute route in Routes.Where(route => route.Method == "GET" && !streams.Contains(route.Path)))
                _responses.Add((await SendAsync(host, "GET", name, PathOf(route))).Text);
        }

        public void AssertSawOnlyItself(Tenant[] tenants)
        {
            string seen = string.Join('\n', _responses.Concat(_events).Concat(_streams.Select(stream => stream.Result)));
            foreach (string feature in (string[])["document", "record", "publication", "durable", "event", "subscriber"])
                Assert.Contains($"{mark}-{feature}", seen);
            foreach (Tenant other in tenants.Where(other => other != this))
                Assert.DoesNotContain(other.Mark, seen);
        }

        private void OnEvent(TopicMessage<string> message)
        {
            _events.Enqueue(message.Value);
            _firstEvent.TrySetResult();
        }

        private async Task WriteAsync(string method, string path, string body)
        {
            using HttpRequestMessage request = new(new HttpMethod(method), $"{_api}/{path}") { Content = new StringContent(body) };
            using HttpResponseMessage response = await host.Http.SendAsync(request);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
    }
}
