namespace PeerPigeon.Simulation.Tests;

public sealed class DurableScenarioTests
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("kills", 1, "handled")]
    [InlineData("restores", 2, "handled")]
    [InlineData("full", 3, "refused")]
    [InlineData("partitions", 4, "handled")]
    [InlineData("clocks", 5, "handled")]
    [InlineData("custodians", 6, "cancelled")]
    public void Nothing_is_lost_and_storage_is_freed(string plan, ulong seed, string outcome)
    {
        ScenarioResult result = Play(plan, seed);

        ScenarioAssert.NoViolations(result, $"durable --plan {plan}", nodes: 6, seed);
        Assert.Contains(result.Measures, measure => measure.Name == outcome && measure.Value > 0);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void New_message_does_not_overtake_those_that_a_wiped_addressee_has_lost() =>
        ScenarioAssert.NoViolations(Play(plan: null, seed: 96), "durable", nodes: 6, seed: 96);

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Custodian_drops_an_expired_message_once_its_slow_clock_is_corrected() =>
        ScenarioAssert.NoViolations(Play(plan: null, seed: 75), "durable", nodes: 6, seed: 75);

    [Fact]
    [Trait("Tier", "Commit")]
    public void Same_seed_gives_the_same_trace() => Assert.Equal(Play("kills", 7).Digest, Play("kills", 7).Digest);

    private static ScenarioResult Play(string? plan, ulong seed)
    {
        using var trace = new SimulationTrace();
        return DurableScenario.Run(new(Nodes: 6, seed, Plan: plan), trace);
    }
}
