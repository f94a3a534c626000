namespace PeerPigeon.Simulation.Tests;

public sealed class MeshScenarioTests
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(10, 3, 10)]
    [InlineData(10, 5, 10)]
    [InlineData(50, 3, 3)]
    [InlineData(50, 5, 3)]
    public void Network_is_connected_and_delivers_every_broadcast_once_to_its_own_members(int nodes, int maxPeers, int seeds)
    {
        for (var seed = 1; seed <= seeds; seed++)
            ScenarioAssert.NoViolations(Run(nodes, (ulong)seed, maxPeers), "mesh", nodes, (ulong)seed, maxPeers);
    }

    // ReplayTests checks 200 peers with three links each.
    [Theory]
    [Trait("Category", "Long")]
    [Trait("Size", "Huge")]
    [InlineData(200, 5, 1)]
    [InlineData(400, 3, 7)]
    public void Hundreds_of_peers_form_one_network(int nodes, int maxPeers, ulong seed) =>
        ScenarioAssert.NoViolations(Run(nodes, seed, maxPeers), "mesh", nodes, seed, maxPeers);

    [Fact]
    [Trait("Tier", "Commit")]
    public void The_same_seed_gives_the_same_run_and_another_seed_another()
    {
        ScenarioResult first = Run(10, 7, 3), again = Run(10, 7, 3), other = Run(10, 8, 3);

        Assert.Equal((first.Digest, first.Steps), (again.Digest, again.Steps));
        Assert.NotEqual(first.Digest, other.Digest);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void No_peer_has_more_links_than_its_allowance_and_reserve()
    {
        ScenarioResult result = Run(40, 1, maxPeers: 3);

        Assert.InRange(result.Measures.Single(measure => measure.Name == "mostLinks").Value, 2, 5);
    }

    private static ScenarioResult Run(int nodes, ulong seed, int maxPeers)
    {
        using var trace = new SimulationTrace();
        return Scenario.All.Single(scenario => scenario.Name == "mesh").Run(new(nodes, seed, maxPeers), trace);
    }
}
