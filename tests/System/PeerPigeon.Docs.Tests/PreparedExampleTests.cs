using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

/// <summary>Runs the examples whose peers, files or machines the manual describes in prose.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class PreparedExampleTests : IAsyncLifetime, IAsyncDisposable
{
    private const string NeedsBash = "the examples are run with bash", Join = "pigeon join http://127.0.0.1:3000";

    private readonly DocRunner _shell = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public ValueTask DisposeAsync() => _shell.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [LinuxFact(NeedsBash)]
    public async Task Chat_peers_on_two_machines_link()
    {
        const string Page = "docs/operate/connectivity.md";
        string join = Example(Page, "pigeon join").Single();

        await _shell.RunAsync([.. Example(Page, "pigeon hub --listen \"http"), join, $"{join} --http 8080"]);

        Assert.Contains("gaming", await _shell.RunAsync(WaitFor("8080/api/peers", "connected")), StringComparison.Ordinal);
    }

    [LinuxFact(NeedsBash)]
    public async Task Backup_is_restored_into_another_network()
    {
        await _shell.RunAsync(
            "pigeon hub", $"{Join} --network old --no-fallback --state old --http 8080",
            $"{Join} --network new --no-fallback --state new --http 8081",
            "pigeon store put milk '2 litres' --node http://127.0.0.1:8080");

        await _shell.RunAsync(Example("docs/build/documents.md", "pigeon store export"));

        Assert.Contains("2 litres", await _shell.RunAsync("pigeon store get milk --node http://127.0.0.1:8081"), StringComparison.Ordinal);
    }

    [LinuxFact(NeedsBash)]
    public async Task Requests_reach_a_service()
    {
        await _shell.RunAsync("pigeon hub", $"{Join} --network gaming --no-fallback --http 8080", "export PIGEON_NODE=http://127.0.0.1:8080");
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon(mesh =>
        {
            mesh.SignalingUrl = new(_shell.Localize("ws://127.0.0.1:3000"));
            (mesh.NetworkName, mesh.Name, mesh.Tags["role"]) = ("gaming", "edge-1", "edge");
        });
        using IHost service = builder.Build();
        service.Services.GetRequiredService<IPeerPigeonMesh>().Handle<object, string>("ping", (_, _) => Task.FromResult("pong"));
        await service.StartAsync();

        string replies = await _shell.RunAsync([WaitFor("8080/api/members", "edge-1"), .. Example("docs/build/cli.md", "pigeon ask ping")]);
        await service.StopAsync();

        Assert.Contains("pong", replies, StringComparison.Ordinal);
    }

    [LinuxFact(NeedsBash)]
    public async Task Hub_starts_with_turn_servers()
    {
        await _shell.RunAsync("openssl rand -hex 32 > hub.token", "openssl rand -hex 32 > turn.secret");

        await _shell.RunAsync(Example("docs/operate/connectivity.md", "--turn-secret-file"));

        Assert.Contains("ready", await _shell.RunAsync("curl http://127.0.0.1:3000/health/ready"), StringComparison.Ordinal);
    }

    [LinuxFact(NeedsBash)]
    public async Task Cluster_node_accepts_the_certificates_of_the_manual()
    {
        const string Page = "docs/operate/hub-cluster.md";
        string hub = Example(Page, "--cluster-dns").Single().Replace("hubs.example", "localhost", StringComparison.Ordinal);

        await _shell.RunAsync(string.Join('\n', ["set -eo pipefail", .. Example(Page, "-keyout ca.key")]), "cp hub1.pem node.pem", hub);

        Assert.Contains("live", await _shell.RunAsync("curl http://127.0.0.1:3000/health/live"), StringComparison.Ordinal);
    }

    private static IEnumerable<string> Example(string page, string text) => DocPage.Commands(DocPage.Block(page, text));

    private static string WaitFor(string portAndPath, string text) =>
        $"until curl -s http://127.0.0.1:{portAndPath} | grep {text}; do sleep 0.2; done";
}
