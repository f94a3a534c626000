using System.Security.Cryptography;
using Xunit.Abstractions;

namespace PeerPigeon.Packages.Tests;

/// <summary>Builds docs/samples/Fleet from the packages, and operates it as its README says, with every member behind its own NAT.</summary>
[Collection(nameof(Feed))]
public sealed class FleetSampleTests(Feed feed, ITestOutputHelper output) : IAsyncLifetime
{
    private NatLab _lab = null!;

    // The symmetric NAT forces the links of shop-2 through the hub's relay.
    public async Task InitializeAsync() => _lab = await NatLab.CreateAsync("""
        peers { office {}, shop { count = 2 } }
        routers { cloud { kind = public }, north { kind = home }, south { kind = home }, carrier { kind = symmetric } }
        machines {
          server { runs = hub, behind = cloud }
          desktop { runs = office, behind = north }
          store { runs = shop-1, behind = south }
          truck { runs = shop-2, behind = carrier }
        }
        """);

    public async Task DisposeAsync()
    {
        await _lab.DisposeAsync();
        output.WriteLine(_lab.Log);
    }

    [RoutersFact]
    public async Task Fleet_runs_on_packages_behind_NATs()
    {
        const string Token = "0123456789abcdef0123456789abcdef";
        string assembly = await FleetProject.BuildAsync(feed);
        string directory = Path.GetDirectoryName(assembly)!, pigeon = Path.Combine(directory, "tool", "pigeon");
        await feed.InstallToolAsync("PeerPigeon.Cli", Path.GetDirectoryName(pigeon)!);
        string hub = $"{_lab.AddressOf("hub")}:3000";

        _lab.Start("hub", new(pigeon, ["hub", "--listen", $"http://{hub}"]));
        await Feed.RunAsync(directory, pigeon, "init", $"ws://{hub}", "--network", "fleet", "--name", "office", "--state", "state/office");
        Start("office", "--Fleet:Role", "office", "--ApiToken", Token);
        await _lab.ExpectAsync("office", "sales", "[]");
        Start("shop-1", "--PeerPigeon:Invitation", await InviteAsync("shop-1"), "--Fleet:SaleVersion", "1");
        Start("shop-2", "--PeerPigeon:Invitation", await InviteAsync("shop-2"));
        await SellAsync("shop-1", """{"receipt":"1041","amount":9.99}""");
        await SellAsync("shop-2", """{"receipt":"1041","amount":2.5,"cashier":"Ada"}""");
        await _lab.ExpectAsync(
            "office", "sales", """{"shop":"shop-1","receipt":"1041","amount":9.99,""",
            """{"shop":"shop-2","receipt":"1041","amount":2.5,"cashier":"Ada"}""");

        await _lab.KillAsync("shop-2");
        byte[] image = RandomNumberGenerator.GetBytes(5_000_000);
        await File.WriteAllBytesAsync(Path.Combine(directory, "image.bin"), image);
        await _lab.CurlAsync("office", "update", "--upload-file", Path.Combine(directory, "image.bin"));
        Start("shop-2");
        await _lab.ExpectAsync("shop-1", "update", Convert.ToHexStringLower(SHA256.HashData(image)));
        await _lab.ExpectAsync("shop-2", "update", Convert.ToHexStringLower(SHA256.HashData(image)));

        void Start(string name, params string[] arguments) =>
            _lab.Start(name, new("dotnet", [assembly, "--PeerPigeon:StatePath", $"state/{name}", .. arguments]) { WorkingDirectory = directory });

        async Task<string> InviteAsync(string name) => (await _lab.RunBesideAsync(
            "office", new(pigeon, ["invite", "--name", name, "--role", "shop", "--node", "http://127.0.0.1:5000"])
            {
                Environment = { ["PIGEON_TOKEN"] = Token },
            })).Trim();

        async Task SellAsync(string shop, string sale)
        {
            await _lab.ExpectAsync(shop, "sales", "[]");
            await _lab.CurlAsync(shop, "sales", "--json", sale);
        }
    }
}
