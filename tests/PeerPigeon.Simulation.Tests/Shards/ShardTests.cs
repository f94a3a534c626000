using PeerPigeon.Actors;

namespace PeerPigeon.Simulation.Tests;

public sealed class ShardTests
{
    [Fact]
    [Trait("Category", "Long")]
    public void Sharded_peers_keep_all_invariants_with_any_thread_count()
    {
        ScenarioResult[] results = [.. Enumerable.Range(1, 3).Select(threads => Play(nodes: 30, shards: 4, threads))];

        Assert.Empty(results[0].Violations);
        Assert.True(results[0] is { Fallbacks: > 0, Returns: > 0, Messages: > 100 }, $"nothing happened: {results[0]}");
        Assert.All(results, result => Assert.Equal((results[0].Digest, results[0].Steps), (result.Digest, result.Steps)));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Sharded_run_is_identical_on_one_thread_and_on_two()
    {
        ScenarioResult one = Play(nodes: 6, shards: 2, threads: 1), two = Play(nodes: 6, shards: 2, threads: 2);

        Assert.Empty(one.Violations);
        Assert.Equal((one.Digest, one.Steps), (two.Digest, two.Steps));
    }

    [Fact]
    public void Exception_in_a_shard_fails_the_world()
    {
        using var trace = new SimulationTrace();
        using var world = new SimulatedWorld(1, trace, shards: 2, threads: 2);
        SimulatedPeer peer = world.Add(new MeshOptions { NetworkName = "gaming" }, TimeSpan.Zero);

        ((Shard)peer.Host).PostToShard(() => throw new InvalidOperationException("planted"));

        Assert.Equal("planted", Assert.Throws<InvalidOperationException>(() => world.Advance(TimeSpan.FromSeconds(1))).Message);
    }

    [Fact]
    public void Sharded_world_refuses_to_run_peer_calls_in_its_own_system()
    {
        using var trace = new SimulationTrace();
        using var world = new SimulatedWorld(1, trace, shards: 2, threads: 1);

        Assert.Throws<InvalidOperationException>(() => world.Begin(() => Task.CompletedTask));
    }

    private static ScenarioResult Play(int nodes, int shards, int threads)
    {
        using var trace = new SimulationTrace();
        return ChurnScenario.Run(new(nodes, 1) { Threads = threads }, trace, shards);
    }
}
