namespace PeerPigeon.Simulation.Tests.Documents;

/// <summary>Compares random histories of a fleet with the reference model.</summary>
public sealed class ModelTests
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("crowds", 1, "crowds")]
    [InlineData("restarts", 1, "restartSeries")]
    [InlineData("restores", 1, "reverts")]
    [InlineData("clocks", 1, "wrongClocks")]
    [InlineData("expiry", 1, "days")]
    [InlineData("absence", 1, "absences")]
    [InlineData("rotation", 1, "rotations")]
    [InlineData("full", 1, "fullStores")]
    [InlineData("private", 1, "privateDocuments")]
    [InlineData("buckets", 1, "races")]
    public void Devices_agree_with_the_reference_model_and_send_nothing_while_idle(string plan, ulong seed, string episode)
    {
        using var trace = new SimulationTrace();
        ScenarioResult result = LifetimeScenario.Run(new(Nodes: 3, seed, Plan: plan), trace);

        ScenarioAssert.NoViolations(result, $"lifetime --plan {plan}", nodes: 3, seed);
        Assert.Contains(result.Measures, measure => measure.Name == episode);
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Default_run_passes_with_more_than_sixteen_concurrent_edits_of_a_document()
    {
        using var trace = new SimulationTrace();

        ScenarioAssert.NoViolations(LifetimeScenario.Run(new(Nodes: 3, Seed: 1), trace), "lifetime", nodes: 3, seed: 1);
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Counters_of_devices_that_restart_daily_stop_growing()
    {
        using var trace = new SimulationTrace();

        ScenarioAssert.NoViolations(YearScenario.Run(new(Nodes: 3, Seed: 1), trace, days: 60), "year", nodes: 3, seed: 1);
    }
}
