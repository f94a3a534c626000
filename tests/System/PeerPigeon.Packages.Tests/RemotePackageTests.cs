using PeerPigeon.Transport;
using Xunit.Abstractions;

namespace PeerPigeon.Packages.Tests;

/// <summary>Builds the service in the README of PeerPigeon.Remote from the packages, and runs it twice, behind two symmetric NATs.</summary>
[Collection(nameof(Feed))]
public sealed class RemotePackageTests(Feed feed, ITestOutputHelper output) : IAsyncLifetime
{
    private const string Package = "PeerPigeon.Remote";

    private NatLab _lab = null!;

    public async Task InitializeAsync() => _lab = await NatLab.CreateAsync("""
        peers { one {}, two {} }
        routers { cloud { kind = public }, north { kind = symmetric }, south { kind = symmetric } }
        machines {
          server { runs = hub, behind = cloud }
          shop { runs = one, behind = north }
          truck { runs = two, behind = south }
        }
        """);

    public async Task DisposeAsync()
    {
        await _lab.DisposeAsync();
        output.WriteLine(_lab.Log);
    }

    [RoutersFact]
    public async Task Watch_survives_an_outage_and_reports_a_stopped_actor_and_a_killed_process()
    {
        string program = PackageTests.Code(Package).Replace("app.Run();", "app.MapWatching();\napp.Run();", StringComparison.Ordinal);
        string assembly = await feed.BuildAsync(
            "remote", "Microsoft.NET.Sdk.Web", [("Program.cs", program), ("WatchRoutes.cs", PackageTests.Source("WatchRoutes.cs"))], (Package, null));
        string directory = Path.GetDirectoryName(assembly)!, hub = $"http://{_lab.AddressOf("hub")}:3000";
        await feed.InstallToolAsync("PeerPigeon.Cli", Path.Combine(directory, "tool"));
        await File.WriteAllTextAsync(Path.Combine(directory, "fleet.key"), NetworkKey.Create().ToText());
        _lab.Start("hub", new(Path.Combine(directory, "tool", "pigeon"), ["hub", "--listen", hub]));
        Array.ForEach(["one", "two"], Start);

        await _lab.ExpectAsync("one", "greet/two", "hello to you");
        await _lab.ExpectAsync("two", "greet/one", "hello to you");
        Assert.Equal("relay", await _lab.CurlAsync("one", "path"));
        await _lab.CurlAsync("two", "spawn/worker");
        await _lab.CurlAsync("one", "watch/two/worker");
        await _lab.CurlAsync("one", "watch/two/echo");

        await _lab.CutAsync("truck", ["server", "shop"], TimeSpan.FromSeconds(30));
        await _lab.ExpectAsync("one", "stop/two/worker", "done");
        await _lab.ExpectAsync("one", "state/worker", "terminated");
        Assert.Equal("alive", await _lab.CurlAsync("one", "state/echo"));

        await _lab.KillAsync("two");
        await _lab.ExpectAsync("one", "state/echo", "terminated");
        Start("two");
        await _lab.ExpectAsync("one", "greet/two", "hello to you");

        // This time the process is back before any failure detector has noticed.
        await _lab.KillAsync("two");
        Start("two");
        await _lab.ExpectAsync("one", "greet/two", "hello to you");

        void Start(string name) => _lab.Start(name, new("dotnet", [assembly, "--name", name, "--hub", hub]) { WorkingDirectory = directory });
    }
}
