using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;
using PeerPigeon.EntityFrameworkCore;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary><c>pigeon queue</c> at a host whose rooms have an outbox. The caller may use all but "initech".</summary>
[Trait("Tier", "Commit")]
public sealed class OutboxVerbTests : IAsyncLifetime
{
    private const string Token = "a-token-that-nobody-guesses", Past = "2020-01-01T00:00Z";

    private static readonly string[] Rooms = ["acme", "globex", "initech"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly ConcurrentQueue<(string Room, bool IsReplay)> _handled = [];
    private HubServer _hub = null!;
    private ApiHost _host = null!;
    private volatile bool _rejects;

    private MeshRegistry Registry => _host.Services.GetRequiredService<MeshRegistry>();

    public async Task InitializeAsync()
    {
        string connection = new SqliteConnectionStringBuilder { DataSource = Path.Combine(_folder.FullName, "shop.db"), Pooling = false }.ToString();
        await using (Shop db = new(new DbContextOptionsBuilder<Shop>().UseSqlite(connection).Options))
            await db.Database.EnsureCreatedAsync();
        _hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        PeerPigeonApiOptions options = new() { Token = Token, AuthorizeRoom = (_, room) => ValueTask.FromResult(room != "initech") };
        _host = await ApiHost.StartAsync(
            services => services.AddPeerPigeon().AddSqlite<Shop>(connection).AddMeshOutbox<Shop>(outbox => outbox.KeepEvents = TimeSpan.FromDays(1)),
            routes => routes.MapPeerPigeonApi(options));
        await Task.WhenAll(Rooms.Select(OpenAsync));
    }

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        await _hub.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Failed_events_are_found_and_retried_by_time_in_the_rooms_of_the_caller()
    {
        _rejects = true;
        await PublishAsync(OutboxState.Failed);
        _rejects = false;

        JObject[] listed = await RunJsonAsync("list", "--state", "failed", "--since", Past, "--all-rooms");
        Assert.Equal(["acme rejected", "globex rejected"], listed.Select(line => $"{line["room"]} {line["state"]}"));
        Assert.Empty(await RunJsonAsync("list", "--until", Past, "--all-rooms"));
        Assert.Contains("globex: 0 messages retried", await RunAsync("retry", "--all", "--until", Past, "--all-rooms"));
        Assert.Contains("acme: 1 message retried", await RunAsync("retry", "--all", "--since", Past, "--all-rooms"));

        await UntilAsync(() => _handled.Count == 2);
        Assert.Equal([("acme", false), ("globex", false)], _handled.Order());
    }

    [Fact]
    public async Task One_HTTP_request_lists_and_retries_in_the_rooms_of_the_caller()
    {
        _rejects = true;
        await PublishAsync(OutboxState.Failed);
        _rejects = false;
        _host.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        await _host.SendAsync("POST", "/api/rooms/queue/purge", 400, """{"messageId":"1"}""");
        await _host.SendAsync("POST", "/api/rooms/queue/purge", 400, "{}");

        JToken listed = (await _host.SendAsync("GET", "/api/rooms/queue/messages?state=rejected", 200)).Body;
        JToken retried = (await _host.SendAsync("POST", "/api/rooms/queue/retry", 200, """{"all":true,"since":1600000000000}""")).Body;

        Assert.Equal(["acme 1", "globex 1"], listed["rooms"]!.Select(one => $"{one["room"]} {one["result"]!["messages"]!.Count()}"));
        Assert.Equal([1, 1], retried.SelectTokens("rooms[*].result.retried").Values<int>());
        await UntilAsync(() => _handled.Count == 2);
        Assert.Equal([("acme", false), ("globex", false)], _handled.Order());
    }

    [Fact]
    public async Task Room_that_fails_is_counted_and_does_not_stop_the_others()
    {
        _host.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        const string Replay = """{"subscriber":"search","since":1600000000000}""";
        await _host.SendAsync("POST", "/rooms/acme/api/queue/replay", 200, Replay);

        JToken results = (await _host.SendAsync("POST", "/api/rooms/queue/replay", 200, Replay)).Body;

        Assert.Equal(1, (int)results["failed"]!);
        Assert.Equal(MeshErrors.Conflict, (string?)results.SelectToken("rooms[0].code"));
        Assert.Equal("requested", (string?)results.SelectToken("rooms[1].result.replay"));
    }

    [Fact]
    public async Task Replay_is_requested_shown_and_cancelled()
    {
        await PublishAsync(OutboxState.Handled);

        Assert.Contains("replay of billing: requested", await RunAsync("replay", "billing", "--since", Past, "--room", "acme"));
        await UntilAsync(() => _handled.Contains(("acme", true)));

        Assert.Equal(2, (await RunJsonAsync("replay", "search", "--since", Past, "--all-rooms")).Length);
        Assert.Contains("globex: replay of search: waits for the subscriber to register", await RunAsync("--all-rooms"));
        Assert.Contains("replay of search: cancelled", await RunAsync("replay", "search", "--cancel", "--room", "globex"));
        Assert.Single(_handled, delivery => delivery.IsReplay);
    }

    private static Task UntilAsync(Func<bool> condition) => Polling.UntilAsync(condition, TimeSpan.FromMinutes(2), "outcome");

    private async Task OpenAsync(string name)
    {
        MeshOptions options = new() { NetworkName = name, SignalingUrl = new Uri(_hub.Urls[0]) };
        MeshHandle room = await Registry.OpenAsync(name, options, opened => opened.AddHandler("paid", Bill, new() { Subscriber = "billing" }));
        await room.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(TimeSpan.FromMinutes(1));

        void Bill(TopicMessage<int> order)
        {
            if (_rejects)
                order.Reject("no such customer");
            else
                _handled.Enqueue((name, order.IsReplay));
        }
    }

    /// <summary>Publishes an event in each room, and waits until its row has a state.</summary>
    private Task PublishAsync(OutboxState state) => Task.WhenAll(Rooms.Select(async room =>
    {
        await using AsyncServiceScope scope = Registry.CreateScope(room);
        Shop db = scope.ServiceProvider.GetRequiredService<Shop>();
        Guid id = scope.ServiceProvider.GetRequiredService<MeshOutbox<Shop>>().Add(db, To.Subscribers, "paid", 1);
        await db.SaveChangesAsync();
        await UntilAsync(() => db.Set<OutboxMessage>().Any(row => row.Id == id && row.State == state));
    }));

    private async Task<JObject[]> RunJsonAsync(params string[] arguments) =>
        [.. (await RunAsync([.. arguments, "--json"])).Select(JObject.Parse)];

    private async Task<string[]> RunAsync(params string[] arguments)
    {
        using Screen output = new(), errors = new();
        CliEnvironment env = new()
        {
            In = Stream.Null,
            Out = output,
            Error = errors,
            Variable = name => name switch { NodeUrl.Variable => _host.Url, NodeUrl.TokenVariable => Token, _ => null },
        };
        Assert.True(await PigeonProgram.RunAsync(["queue", .. arguments], env) == 0, string.Join('\n', errors.Lines));
        return [.. output.Lines];
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox();
    }
}
