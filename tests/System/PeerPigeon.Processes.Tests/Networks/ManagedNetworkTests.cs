using System.Net;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Transport;

namespace PeerPigeon.Processes.Tests;

/// <summary>The commands of managed networks, with real processes.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class ManagedNetworkTests : IDisposable
{
    private const string Token = "0123456789abcdef0123", Node = "http://127.0.0.1:8080";

    private const string Topology =
        """
        peers { office { }, shop { } }
        routers { cloud { kind = public }, company { kind = home }, street { kind = home } }
        machines { server { runs = hub, behind = cloud }, desk { runs = office, behind = company }, till { runs = shop, behind = street } }
        steps = [ { wait = 0 s } ]
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [RoutersFact]
    public async Task Machine_behind_a_NAT_joins_from_an_invitation_alone_and_is_removed()
    {
        await using LabMachines machines = await LabMachines.CreateAsync(LabText.Read(Topology), new(), CancellationToken.None);
        await using PigeonProcess hub = Start("hub", "hub", "--listen", "http://0.0.0.0:3000");
        await File.WriteAllTextAsync(PathOf("token"), Token);
        await RunAsync(0, "init", $"ws://{machines.AddressOf("hub")}:3000", "--network", "chain", "--name", "office", "--state", PathOf("office"));
        await using PigeonProcess office =
            Start("office", "join", "--state", PathOf("office"), "--http", "8080", "--http-token-file", PathOf("token"), "--json");
        await office.EventAsync("ready", within: TestTimeouts.Start);

        // Windows PowerShell redirects to UTF-16.
        string invitation = Assert.Single(await RunAsync(0, "invite", "--name", "shop-31", "--role", "shop", "--node", Node));
        await File.WriteAllTextAsync(PathOf("shop-31.txt"), invitation + "\r\n", Encoding.Unicode);
        await File.WriteAllTextAsync(PathOf("policy.json"), """{ "roles": { "shop": { "publish": ["sales.{name}"] } } }""", Encoding.Unicode);
        await RunAsync(0, "policy", "set", PathOf("policy.json"), "--node", Node);
        await using PigeonProcess mistyped = Start("office", "invite", "--name", "shop-32", "--role", "shop", "--role", "shpo", "--node", Node);
        Assert.Equal(0, await mistyped.ExitAsync(TestTimeouts.Start));
        Assert.Equal(
            "pigeon invite: warning: the policy has no role 'shpo', so it permits nothing; its roles are admin, shop", mistyped.Errors.Trim());
        await office.CommandAsync("subscribe", ("topic", "sales.*"));
        await using PigeonProcess shop = Start("shop", "join", "--invitation-file", PathOf("shop-31.txt"), "--state", PathOf("shop"), "--json");
        await shop.EventAsync("member-joined", within: TestTimeouts.Start + TestTimeouts.Mesh);

        await shop.CommandAsync("publish", ("topic", "sales.shop-31"), ("content", 7));
        JObject sale = await office.EventAsync("message", within: TestTimeouts.Mesh);
        Assert.Equal(("shop-31", "shop"), ((string?)sale["fromName"], (string?)sale["fromRoles"]![0]));
        Assert.Equal("forbidden", (string?)(await shop.CommandAsync("publish", ("topic", "sales.other"), ("content", 7)))["error"]?["code"]);
        Assert.Contains("publish", Assert.Single(await RunAsync(1, "policy", "check", "shop-31", "publish", "prices", "--node", Node)), StringComparison.Ordinal);
        Assert.Contains(await RunAsync(0, "members", "--node", Node), line =>
            line.Contains("shop-31", StringComparison.Ordinal) && line.Contains("latest", StringComparison.Ordinal));

        await using PigeonProcess second = Start("shop", "join", "--invitation-file", PathOf("shop-31.txt"), "--state", PathOf("second"), "--json");
        Assert.Equal(1, await second.ExitAsync(TestTimeouts.Start + TestTimeouts.Mesh));
        Assert.Contains("already been used", second.Errors, StringComparison.Ordinal);

        await using PigeonProcess demoted = Start("office", "roles", "shop-31", "--role", "shpo", "--node", Node);
        Assert.Equal(0, await demoted.ExitAsync(TestTimeouts.Start));
        Assert.Contains("warning: the policy has no role 'shpo'", demoted.Errors, StringComparison.Ordinal);

        await RunAsync(0, "remove", "shop-31", "--node", Node);
        Assert.Contains("removed shop-31", (await RunAsync(0, "roster", "--node", Node))[^1], StringComparison.Ordinal);
        await shop.EventAsync("admission", line => (string?)line["state"] == "removed", TestTimeouts.Mesh);

        PigeonProcess Start(string name, params string[] arguments) => PigeonProcess.StartWith(
            start =>
            {
                start.Environment["PIGEON_TOKEN"] = Token;
                machines.RunInMachine(name, start);
            },
            arguments);

        async Task<IReadOnlyList<string>> RunAsync(int exitCode, params string[] arguments)
        {
            await using PigeonProcess command = Start("office", arguments);
            Assert.True(await command.ExitAsync(TestTimeouts.Start) == exitCode, command.Errors);
            return command.Lines;
        }
    }

    [Fact]
    public async Task Administration_over_HTTP_needs_a_token_on_loopback_too()
    {
        Actors.MeshRoster.CreateNetwork(new() { StatePath = _directory, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://127.0.0.1:1") });
        await using PigeonProcess office = PigeonProcess.Start("join", "--state", _directory, "--http", "0", "--json");
        using HttpClient http = new() { BaseAddress = new((string)(await office.EventAsync("ready", within: TestTimeouts.Start))["http"]!) };
        using StringContent body = new("""{"name":"friend","roles":["admin"]}""");

        using HttpResponseMessage refused = await http.PostAsync(new Uri("/api/roster/invite", UriKind.Relative), body);

        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        using HttpResponseMessage remote = await http.PostAsync(new Uri("/api/members/office/queue/retry", UriKind.Relative), content: null);
        Assert.Equal(HttpStatusCode.Unauthorized, remote.StatusCode);
        Assert.Empty(JObject.Parse(await http.GetStringAsync(new Uri("/api/roster", UriKind.Relative)))["invitations"]!);
    }

    [Fact]
    public async Task Adoption_refuses_a_key_or_name_that_would_hide_the_documents()
    {
        (string key, string other) = (NetworkKey.Create().ToText(), NetworkKey.Create().ToText());
        await File.WriteAllTextAsync(PathOf("key"), key);
        await using (PigeonProcess member = PigeonProcess.Start(
            "join", "ws://127.0.0.1:1", "--network", "family", "--network-key-file", PathOf("key"), "--state", PathOf("home"), "--json"))
        {
            await member.EventAsync("ready", within: TestTimeouts.Start);
            Assert.Null((await member.CommandAsync("storePut", ("name", "list"), ("value", 1)))["error"]);
            member.ForceKill();
            await member.ExitAsync(TestTimeouts.Start);
        }

        Assert.All([("family", null), ("family", other), ("famly", key)], ((string, string?) wrong) => Assert.Throws<IOException>(() => Adopt(wrong)));
        Assert.True(File.Exists(Adopt(("family", key))));

        string Adopt((string Network, string? Key) from) => Actors.MeshRoster.CreateNetwork(
            new() { StatePath = PathOf("home"), NetworkName = from.Network, NetworkKey = from.Key, Name = "home", LanDiscovery = true });
    }

    private string PathOf(string name) => Path.Combine(_directory, name);
}
