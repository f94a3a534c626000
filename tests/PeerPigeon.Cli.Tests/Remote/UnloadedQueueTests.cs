using Microsoft.AspNetCore.Builder;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary>The number of durable messages is unknown while <c>documents.db</c> is not loaded.</summary>
[Trait("Tier", "Commit")]
public sealed class UnloadedQueueTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-unloaded");

    public void Dispose() => _state.Delete(recursive: true);

    [Theory]
    [InlineData(true, "queue     0 waiting")]
    [InlineData(false, "queue     unknown, because documents.db is not loaded")]
    public async Task Status_of_a_member_shows_a_number_only_if_it_is_known(bool isLoaded, string row)
    {
        JObject status = MemberStatusBody.Of(new MeshRoster.MemberStatus(PeerId.Parse(new('a', 40)), "shop") { IsQueueLoaded = isLoaded })
            .ToJson();
        await using ApiHost node = await ApiHost.StartAsync(static _ => { }, host => host.MapGet("/api/{**route}", () => status.ToString()));
        using Screen output = new();

        await PigeonProgram.RunAsync(
            ["status", "--member", "shop", "--node", node.Url], new() { In = Stream.Null, Out = output, Error = output, Variable = _ => null });

        Assert.Contains(row, output.Lines);
        Assert.Equal(JTokenType.Integer, status["waitingMessages"]!.Type);
    }

    [Fact]
    public async Task Health_warns_and_the_metrics_have_no_depth()
    {
        _state.CreateSubdirectory("documents.db");
        await using TwoPeers peers = await TwoPeers.StartAsync(_state.FullName, first: mesh => mesh.NetworkName = "unloaded");
        await Assert.ThrowsAsync<MeshException>(() => peers.First.Queue.GetUsageAsync());

        JToken queue = (await peers.Host.SendAsync("GET", "/health/ready", 503)).Body["queue"]!;
        string[] metrics = [.. (await peers.Host.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Split('\n')
            .Where(line => line.Contains("\"unloaded\"", StringComparison.Ordinal))];

        Assert.Equal("warning", (string?)queue["status"]);
        Assert.NotEmpty(metrics);
        Assert.DoesNotContain(metrics, line => line.StartsWith("peerpigeon_queue_", StringComparison.Ordinal));
    }
}
