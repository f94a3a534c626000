using System.Security.Cryptography;
using PeerPigeon.Cli.Tests.Processes;
using Xunit.Abstractions;

namespace PeerPigeon.Packages.Tests;

/// <summary>Builds docs/samples/Fleet from the packages, and operates it as its README says, with every member behind its own NAT.</summary>
[Collection(nameof(Feed))]
public sealed class FleetSampleTests(Feed feed, ITestOutputHelper output) : IAsyncLifetime
{
    private NatLab _lab = null!;

    // The symmetric NAT forces the links of edge-2 through the hub's relay.
    public async Task InitializeAsync() => _lab = await NatLab.CreateAsync("""
        peers { office {}, edge { count = 2 } }
        routers { cloud { kind = public }, north { kind = home }, south { kind = home }, carrier { kind = symmetric } }
        machines {
          server { runs = hub, behind = cloud }
          desktop { runs = office, behind = north }
          shop { runs = edge-1, behind = south }
          truck { runs = edge-2, behind = carrier }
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
        string sample = Repository.PathOf("docs/samples/Fleet");
        string[] files = [.. Directory.GetFiles(sample, "*.cs"), .. Directory.GetFiles(sample, "appsettings*.json")];
        string assembly = await feed.BuildAsync(
            "fleet", "Microsoft.NET.Sdk.Web", files.Select(file => (Path.GetFileName(file), File.ReadAllText(file))), ("PeerPigeon.Actors", null));
        string directory = Path.GetDirectoryName(assembly)!, pigeon = Path.Combine(directory, "tool", "pigeon");
        await feed.InstallToolAsync("PeerPigeon.Cli", Path.GetDirectoryName(pigeon)!);
        string key = await Feed.RunAsync(directory, pigeon, "key", "new"), hub = $"http://{_lab.AddressOf("hub")}:3000";
        string[] secondEdge = ["--PeerPigeon:Name", "edge-2", "--PeerPigeon:StatePath", "state/edge-2"];

        _lab.Start("hub", new(pigeon, ["hub", "--listen", hub]));
        Start("office", "--environment", "Office");
        Start("edge-1");
        Start("edge-2", secondEdge);
        await _lab.ExpectAsync("office", "edges", """["edge-1","edge-2"]""");

        await _lab.CurlAsync("office", "settings", "-X", "PUT", "--json", """{"targetCelsius":21.5}""");
        await _lab.ExpectAsync("office", "readings", "\"edge-1\":{\"celsius\":21.5", "\"edge-2\":{\"celsius\":21.5");
        await _lab.ExpectAsync("office", "alarms", "[]");

        byte[] image = RandomNumberGenerator.GetBytes(5_000_000);
        await File.WriteAllBytesAsync(Path.Combine(directory, "image.bin"), image);
        await _lab.CurlAsync("office", "firmware/edge-2", "--upload-file", Path.Combine(directory, "image.bin"));
        await _lab.ExpectAsync("office", "status", "\"edge-1\":{", Convert.ToHexStringLower(SHA256.HashData(image)));

        await _lab.KillAsync("edge-2");
        await _lab.CurlAsync("office", "commands/edge-2", "--json", """{"text":"first"}""");
        await _lab.CurlAsync("office", "commands/edge-2", "--json", """{"text":"second"}""");
        Start("edge-2", secondEdge);
        await _lab.ExpectAsync("office", "status/edge-2", """["first","second"]""", "21.5");

        void Start(string name, params string[] arguments) => _lab.Start(name, new("dotnet", [assembly, .. arguments])
        {
            WorkingDirectory = directory,
            // Few links make it likely that the firmware's recipient is not a neighbour of the office.
            Environment = { ["PeerPigeon__NetworkKey"] = key, ["PeerPigeon__SignalingUrl"] = hub, ["PeerPigeon__MaxPeers"] = "2" },
        });
    }
}
