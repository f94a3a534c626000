namespace PeerPigeon.Simulation.Tests;

/// <summary>The costliest scenarios. The tests of one class run in sequence, so these have their own and run beside the others.</summary>
[Trait("Category", "Long")]
public sealed class LargeScenarioTests
{
    [Theory]
    [InlineData("storage", 12, 5)]
    [InlineData("storage", 40, 1)]
    public void All_invariants_hold_with_every_seed(string name, int nodes, int seeds) => ScenarioTests.CheckSeeds(name, nodes, seeds);

    [Fact]
    [Trait("Size", "Huge")]
    public void All_invariants_hold_with_five_hundred_shops() => ScenarioTests.CheckSeeds("fleet", 500, 1);
}
