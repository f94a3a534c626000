namespace PeerPigeon.Simulation;

/// <summary>Combines the results of scenarios that run several worlds.</summary>
internal static class ScenarioResults
{
    /// <summary>Sums up the results of several worlds that wrote to one trace, in the order in which they ran.</summary>
    public static ScenarioResult Combine(params ScenarioResult[] results) => results[^1] with
    {
        Violations = [.. results.SelectMany(result => result.Violations)],
        Messages = results.Sum(result => result.Messages),
        SimulatedSeconds = results.Sum(result => result.SimulatedSeconds),
        Steps = results.Sum(result => result.Steps),
        Measures = [.. results.SelectMany(result => result.Measures)],
        Fallbacks = results.Sum(result => result.Fallbacks),
        Returns = results.Sum(result => result.Returns),
        Before = results.FirstOrDefault(result => result.Violations.Length > 0)?.Before ?? [],
    };
}
