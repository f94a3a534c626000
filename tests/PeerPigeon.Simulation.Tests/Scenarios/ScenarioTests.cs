namespace PeerPigeon.Simulation.Tests;

public sealed class ScenarioTests
{
    [Theory]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    [InlineData("mesh", 8)]
    [InlineData("fallback", 4)]
    [InlineData("flapping", 6)]
    [InlineData("called-off", 6)]
    [InlineData("both-fell-back", 6)]
    [InlineData("hub-restart", 6)]
    [InlineData("partition", 10)]
    [InlineData("unreachable", 6)]
    [InlineData("former-id", 6)]
    [InlineData("disallow", 6)]
    [InlineData("strict", 6)]
    [InlineData("foreign-hub", 8)]
    [InlineData("private", 5)]
    [InlineData("bridge", 6)]
    [InlineData("members", 8)]
    [InlineData("gossip", 10)]
    [InlineData("slow", 4)]
    [InlineData("churn", 8)]
    [InlineData("dm", 16)]
    [InlineData("dht", 6)]
    [InlineData("merge", 4)]
    [InlineData("cut-off", 4)]
    [InlineData("storage", 6)]
    [InlineData("services", 5)]
    [InlineData("fleet", 6)]
    [InlineData("deployment", 3)]
    [InlineData("topic-cost", 8)]
    [InlineData("soak", 6)]
    public void All_invariants_hold_with_few_peers(string name, int nodes) => ScenarioAssert.NoViolations(Play(name, nodes, 1), name, nodes, 1);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("flapping", 12, 3)]
    [InlineData("both-fell-back", 12, 2)]
    [InlineData("hub-restart", 18, 2)]
    [InlineData("partition", 20, 2)]
    [InlineData("unreachable", 12, 2)]
    [InlineData("former-id", 12, 2)]
    [InlineData("foreign-hub", 16, 3)]
    [InlineData("disallow", 12, 2)]
    [InlineData("strict", 12, 2)]
    [InlineData("private", 12, 3)]
    [InlineData("bridge", 12, 3)]
    [InlineData("members", 12, 4)]
    [InlineData("members", 30, 1)]
    [InlineData("slow", 12, 2)]
    [InlineData("churn", 40, 1)]
    [InlineData("dm", 20, 2)]
    [InlineData("dm", 60, 1)]
    [InlineData("dht", 12, 2)]
    [InlineData("merge", 8, 1)]
    [InlineData("cut-off", 8, 1)]
    [InlineData("services", 8, 4)]
    [InlineData("fleet", 30, 2)]
    public void All_invariants_hold_with_every_seed(string name, int nodes, int seeds) => CheckSeeds(name, nodes, seeds);

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void All_invariants_of_the_fallback_hold_with_every_seed() => CheckSeeds("fallback", nodes: 20, seeds: 3);

    // Leaders that beaconed never looked for another part of their network, so two full parts stayed apart.
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("partition", 20, 4)]
    [InlineData("partition", 20, 14)]
    [InlineData("foreign-hub", 16, 65)]
    public void Two_full_parts_of_a_network_find_each_other(string name, int nodes, ulong seed) =>
        ScenarioAssert.NoViolations(Play(name, nodes, seed), name, nodes, seed);

    // Two peers that had the only links between the parts of the global network leave it a second before the check.
    [Fact]
    [Trait("Category", "Long")]
    public void Parts_reconnect_when_the_peers_between_them_return_home() => ScenarioAssert.NoViolations(Play("soak", 30, 4509), "soak", 30, 4509);

    internal static void CheckSeeds(string name, int nodes, int seeds)
    {
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
            ScenarioAssert.NoViolations(Play(name, nodes, seed), name, nodes, seed);
    }

    internal static ScenarioResult Play(string name, int nodes, ulong seed, int maxPeers = 3)
    {
        using var trace = new SimulationTrace();
        return Scenario.All.Single(scenario => scenario.Name == name).Run(new(nodes, seed, maxPeers), trace);
    }
}
