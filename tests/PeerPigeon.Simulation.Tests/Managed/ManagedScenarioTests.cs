namespace PeerPigeon.Simulation.Tests;

public sealed class ManagedScenarioTests
{
    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 8).Select(seed => (ulong)seed)];

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Seeds))]
    public void Removals_and_the_policy_hold_against_stolen_members_and_mistakes_lose_nothing(ulong seed)
    {
        using var trace = new SimulationTrace();
        ScenarioResult result = ManagedScenario.Run(new(Nodes: 9, seed), trace);

        ScenarioAssert.NoViolations(result, "managed", nodes: 9, seed);
        Assert.Contains(result.Measures, measure => measure is { Name: "keyTests", Value: > 0 });
        Assert.Contains(result.Measures, measure => measure is { Name: "storedMessages", Value: > 7 });
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Removal_reaches_every_member_in_time_and_within_its_byte_limit()
    {
        using var trace = new SimulationTrace();

        ScenarioAssert.NoViolations(ManagedScenario.RunRemoval(new(Nodes: 30, Seed: 1), trace), "removal", nodes: 30, seed: 1);
    }
}
