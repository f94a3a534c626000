using System.Collections.Concurrent;
using System.Text;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary>The verbs with which an office runs its shops, through real peers. Starting them is the main cost, so one test has all steps.</summary>
public sealed class FleetVerbTests : IAsyncLifetime
{
    private const string Token = "0123456789abcdef0123";

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-fleet");
    private readonly List<ApiHost> _hosts = [];
    private ApiHost _hub = null!, _office = null!, _shop = null!, _closed = null!;
    private string _error = "";

    public async Task InitializeAsync()
    {
        _hub = await ApiHost.StartAsync(
            static services => services.AddAkka("hub", static akka => Configure(akka).WithPeerPigeonHub()),
            static host => host.MapPeerPigeonHub(HubEndpointExtensions.AnyPath));
        _hosts.Add(_hub);
        MeshRoster.CreateNetwork(new() { StatePath = PathOf("office"), NetworkName = "chain", Name = "office", SignalingUrl = new(_hub.Url) });
        _office = await StartAsync("office", static mesh => (mesh.NodeType, mesh.RequireManagedNetwork) = (NodeType.Server, true));
        (_shop, _closed) = (await AdmitAsync("shop-1"), await AdmitAsync("shop-2"));
    }

    public async Task DisposeAsync()
    {
        foreach (ApiHost host in Enumerable.Reverse(_hosts))
            await host.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public async Task Office_diagnoses_and_repairs_its_shops()
    {
        await RepairsAFailedMessageAsync();
        await CancelsWaitingMessagesAsync();
        await LooksAfterASubscriberAsync();
        await RefusesCallersWithoutTheRightAsync();
        await NamesAnOfflineShopAsync();
        await ChecksHubsBeforeSigningAsync();
        await SignsHubsAndServersAsync();
    }

    private static AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka) =>
        akka.AddHocon(HoconConfig.Parse("peerpigeon.links = [direct]\nakka.loglevel = OFF\nakka.stdout-loglevel = OFF"), HoconAddMode.Prepend);

    private static IPeerPigeonMesh MeshOf(ApiHost host) => host.Services.GetRequiredService<IPeerPigeonMesh>();

    private static async Task UntilAsync(Func<bool> isSo)
    {
        using CancellationTokenSource hangGuard = new(TimeSpan.FromMinutes(2));
        while (!isSo())
            await Task.Delay(20, hangGuard.Token);
    }

    private async Task RepairsAFailedMessageAsync()
    {
        var isFixed = false;
        await using IAsyncDisposable handler = MeshOf(_office).Handle<int, int>(
            "sales", (value, _) => Volatile.Read(ref isFixed) ? Task.FromResult(value) : throw new InvalidOperationException("jam\u001b[2J"));
        string id = (await MeshOf(_shop).EnqueueAsync(To.Name("office"), "sales", 1, TimeSpan.FromHours(1), new() { MaxAttempts = 1 })).MessageId;
        await UntilAsync(() => MeshOf(_office).GetMemberTable().Any(member => member is { Name: "shop-1", Problems.IsEmpty: false }));

        MeshStatus.Problem problem = Assert.Single(MeshOf(_shop).GetProblems());
        JObject status = Screen.Parse(Assert.Single(await RunAsync(0, "status --member shop-1 --json")));
        Assert.Equal(("shop-1", "messages"), ((string?)status["name"], (string?)Assert.Single(status["problems"]!)["code"]));
        Assert.Contains($"problem   {problem}", await RunAsync(0, "status --member shop-1"));
        Assert.Contains($"problem   {problem}", await RunAsync(0, "status", _shop));
        Assert.StartsWith("shop-1 ", Assert.Single((await RunAsync(0, "members messages")).Skip(1)), StringComparison.Ordinal);
        _shop.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        Assert.Equal(problem.Remedy, (string?)(await _shop.SendAsync("GET", "/health/ready", 200)).Body["problems"]![0]!["remedy"]);
        HealthReportEntry health = (await _shop.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["peerpigeon-ready"];
        Assert.Equal((HealthStatus.Degraded, problem.ToString()), (health.Status, health.Description));

        Assert.Matches($"^{id} +office +sales +dead .*jam", (await RunAsync(0, "queue list --member shop-1"))[1]);
        Assert.Equal(["shop-1: 1 message", "shop-2: 0 messages"], (await RunAsync(0, "queue list --member-role shop")).Where(IsResult));
        Assert.Equal(["no messages"], await RunAsync(0, "queue list --role shop"));      // still the office's own work queue
        Assert.EndsWith("use --member-role", _error, StringComparison.Ordinal);
        Assert.Equal("shop-1: 0 waiting, 1 failed, 0 incoming, 0 blocked topics", (await RunAsync(0, "queue --member-role shop"))[0]);
        await RunAsync(1, "queue list --member shop-1 --content --json");
        Assert.EndsWith("(bad_command)", _error, StringComparison.Ordinal);

        Volatile.Write(ref isFixed, true);
        Assert.Equal(["shop-1: 1 message retried", "shop-2: 0 messages retried"], await RunAsync(0, "queue retry --all --member-role shop"));
        await MeshOf(_shop).WaitForReceiptAsync(id);
        Assert.Equal(["0 messages retried"], await RunAsync(0, "queue retry --all --member shop-1"));

        static bool IsResult(string line) => line.StartsWith("shop-", StringComparison.Ordinal);
    }

    private async Task CancelsWaitingMessagesAsync()
    {
        List<string> ids = [];
        foreach (string topic in (string[])["stock", "stock", "reports", "kept"])
            ids.Add((await MeshOf(_shop).EnqueueAsync(To.Role("printer"), topic, 1, TimeSpan.FromHours(1))).MessageId);

        Assert.Equal([$"{ids[0]} cancelled"], await RunAsync(0, $"queue --member shop-1 cancel {ids[0]}"));
        Assert.Equal(["shop-1: 1 message cancelled", "shop-2: 0 messages cancelled"], await RunAsync(0, $"queue cancel {ids[1]} --member-role shop"));
        JObject line = Screen.Parse(Assert.Single(await RunAsync(0, "queue cancel --topic reports --member-role shop --json")));
        Assert.Equal((ids[2], "shop-1"), ((string?)line["messageId"], (string?)line["member"]));
        Assert.Equal(ids[3], Assert.Single(await MeshOf(_shop).Queue.ListAsync(new() { State = QueueState.Waiting })).MessageId);
        await RunAsync(1, $"queue cancel {ids[3]} --member-role admin");
        Assert.Contains("no member of the role has message", _error, StringComparison.Ordinal);
        await RunAsync(1, "queue --member-role shpo");
        Assert.Contains("no member has the role 'shpo'", _error, StringComparison.Ordinal);
    }

    private async Task LooksAfterASubscriberAsync()
    {
        IAsyncDisposable handler = MeshOf(_office).Handle<int, int>("sales", (_, _) => throw new IOException("jam"), new() { Subscriber = "books" });
        await MeshOf(_office).Queue.WaitUntilSubscribedAsync();
        await RunAsync(1, "queue add sales 1 --subscribers --max-attempts 1 --wait 60", _shop);

        Assert.Matches("^books +0 .* 1 +sales +office$", (await RunAsync(0, "queue --member shop-1"))[^1]);
        await handler.DisposeAsync();
        await MeshOf(_office).WaitUntilKnownAsync();
        Assert.Equal(["1 message retried"], await RunAsync(0, "queue retry --subscriber books --member shop-1"));
        Assert.Equal(["books unsubscribed from sales"], await RunAsync(0, "queue unsubscribe books"));
    }

    private async Task RefusesCallersWithoutTheRightAsync()
    {
        Assert.Matches(@"^pong from office \(\w+\): direct, ", Assert.Single(await RunAsync(0, "ping office", _shop)));
        foreach (string line in (string[])["status --member office", "queue retry --all --member office", "store clear-losses --member office",
            "hubs set ws://127.0.0.1:1", "servers clear"])
        {
            Assert.Empty(await RunAsync(1, line, _shop));
            Assert.EndsWith("(forbidden)", _error, StringComparison.Ordinal);
        }
    }

    private async Task NamesAnOfflineShopAsync()
    {
        _hosts.Remove(_closed);
        await _closed.DisposeAsync();
        await UntilAsync(() => MeshOf(_office).GetMemberTable().Any(member => !member.IsOnline) && MeshOf(_office).GetStatus().Hub.HomeCount == 2);

        Assert.Matches("^shop-2 .* leaf +offline +.* ago +town=shop-2 +.*/.* stopped", (await RunAsync(0, "members town=shop-2"))[^1]);
        JObject row = Screen.Parse(Assert.Single(await RunAsync(0, "members offline --json")));
        Assert.Equal((false, "office", JTokenType.Integer), ((bool)row["online"]!, (string?)row["admittedBy"], row["lastSeen"]!.Type));
        await RunAsync(1, "ping shop-2");
        Assert.Contains("because it was stopped", _error, StringComparison.Ordinal);
        Assert.Equal("shop-1: 0 messages retried", (await RunAsync(1, "queue retry --all --member-role shop"))[0]);
        Assert.Equal("pigeon queue retry: 1 of 2 members failed: shop-2", _error);
        Assert.Matches(@"^shop-2 \(\w+\)  absent: ", (await RunAsync(0, "ask work 1 --all --role shop"))[^1]);
        string[] lines = await RunAsync(1, "ask work 1 --all --role shop --require-all --json");
        Assert.Equal(["answer", "member-absent"], lines.Select(line => (string?)Screen.Parse(line)["event"]));
    }

    private async Task ChecksHubsBeforeSigningAsync()
    {
        ConcurrentQueue<string> requests = [];
        ApiHost webServer = await ApiHost.StartAsync(
            static _ => { },
            routes => routes.Map("/{**path}", (HttpRequest request) => requests.Enqueue($"{request.QueryString}{request.Headers.Authorization}")));
        _hosts.Add(webServer);

        await RunAsync(1, $"hubs set {_hub.Url} {webServer.Url}/?access_token=secret --include-hub-token");
        Assert.Contains("answered 200 instead of opening a WebSocket. Nothing was changed", _error, StringComparison.Ordinal);
        Assert.Empty(MeshOf(_office).Roster.GetSnapshot().Hubs);
        Assert.DoesNotContain("secret", Assert.Single(requests), StringComparison.Ordinal);

        await RunAsync(0, $"hubs set {_hub.Url} {webServer.Url} --force");
        Assert.StartsWith($"pigeon hubs set: warning: hub {webServer.Url}", _error, StringComparison.Ordinal);
        await RunAsync(0, $"hubs set {_hub.Url} ws://127.0.0.1:1");
        Assert.StartsWith("pigeon hubs set: warning: hub ws://127.0.0.1:1", _error, StringComparison.Ordinal);
        Assert.Equal(1, MeshOf(_office).Roster.GetSnapshot().Hubs[^1].Port);
    }

    private async Task SignsHubsAndServersAsync()
    {
        const string Later = "these members are offline, and will follow when they return: shop-2";
        await RunAsync(1, $"hubs set {_hub.Url}/?access_token=secret");
        Assert.Contains("--include-hub-token", _error, StringComparison.Ordinal);
        Assert.Equal(["hubs set", Later], await RunAsync(0, $"hubs set {_hub.Url} {_hub.Url}/spare"));
        Assert.Empty(_error);
        Assert.Equal(["servers set", Later], await RunAsync(0, "servers set office"));
        await UntilAsync(() => !MeshOf(_shop).Roster.GetSnapshot().Servers.IsEmpty);
        Assert.Equal($"signed     {_hub.Url}/, {_hub.Url}/spare", (await RunAsync(0, "hubs", _shop))[0]);
        Assert.Equal(["office"], await RunAsync(0, "servers", _shop));

        Assert.Equal("shop-2", (string?)Screen.Parse(Assert.Single(await RunAsync(0, "hubs clear --json")))["offline"]![0]);
        await RunAsync(0, "servers clear");
        Assert.Empty(Screen.Parse(Assert.Single(await RunAsync(0, "hubs --json")))["hubs"]!);
        Assert.Empty(Screen.Parse(Assert.Single(await RunAsync(0, "servers --json")))["servers"]!);

        using MeshCommands commands = new(MeshOf(_office), TimeProvider.System);
        var fields = CommandFields.Read(Encoding.UTF8.GetBytes("""{"id":1,"cmd":"memberQueueRetry","member":"shop-1","all":true}"""), "line");
        Operation retry = Operations.All.Single(operation => operation.Command == "memberQueueRetry");
        Assert.Equal(0, (int)BodyJson.Of(await retry.RunAsync(commands, fields, CancellationToken.None))["retried"]!);
    }

    private async Task<ApiHost> AdmitAsync(string name)
    {
        string invitation = await MeshOf(_office).Roster.InviteAsync(name, ["shop"]);
        ApiHost shop = await StartAsync(name, mesh => (mesh.Invitation, mesh.NodeType, mesh.Tags["town"]) = (invitation, NodeType.Leaf, name));
        await UntilAsync(() => MeshOf(_office).GetMemberTable().Any(member => member.Name == name && member.IsOnline && member.Tags.Count > 0));
        _ = MeshOf(shop).Handle<int, int>("work", static (value, _) => Task.FromResult(value));      // it ends with the host
        await MeshOf(shop).WaitUntilKnownAsync(To.Name("office"));
        return shop;
    }

    private async Task<ApiHost> StartAsync(string name, Action<MeshOptions> configure)
    {
        ApiHost host = await ApiHost.StartAsync(
            services => services.AddAkka(name, akka => Configure(akka).WithPeerPigeon(mesh =>
            {
                mesh.StatePath = PathOf(name);
                configure(mesh);
            })).AddHealthChecks().AddPeerPigeon(),
            static routes => routes.MapPeerPigeonApi(new() { Token = Token }));
        _hosts.Add(host);
        return host;
    }

    private string PathOf(string name) => Path.Combine(_state.FullName, name);

    private async Task<string[]> RunAsync(int exit, string line, ApiHost? at = null)
    {
        using Screen output = new(), error = new();
        int code = await PigeonProgram.RunAsync(
            [.. line.Split(' '), "--node", (at ?? _office).Url],
            new() { In = Stream.Null, Out = output, Error = error, Variable = static name => name == "PIGEON_TOKEN" ? Token : null });
        _error = string.Join('\n', error.Lines);
        Assert.True(code == exit, $"{line}: exit code {code}: {_error}\n{string.Join('\n', output.Lines)}");
        Assert.All(output.Lines, shown => Assert.True(Printable.Is(shown), shown));
        return [.. output.Lines];
    }
}
