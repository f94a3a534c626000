namespace PeerPigeon.Simulation.Tests.Documents;

/// <summary>Random histories of partitions, wrong clocks, restores, newcomers, clearings and key rotations, against the reference model.</summary>
public sealed class ModelTests
{
    [Fact]
    public void Every_member_reads_what_the_model_reads_after_every_step()
    {
        HashSet<string> played = [];
        for (ulong seed = 1; seed <= 12; seed++)
        {
            using var trace = new SimulationTrace();
            ScenarioResult result = DocumentHistory.Run(new(Nodes: 4, seed), trace);
            ScenarioAssert.NoViolations(result, "storage", nodes: 4, seed);
            played.UnionWith(result.Measures.Select(measure => measure.Name));
        }

        Assert.Superset(new HashSet<string> { "meetings", "clocksOff", "restores", "newcomers", "leftAtOnce", "rotations" }, played);
    }
}
