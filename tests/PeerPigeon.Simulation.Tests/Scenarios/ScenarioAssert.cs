using System.Globalization;

namespace PeerPigeon.Simulation.Tests;

/// <summary>Asserts that a scenario has no violations. A failure includes the command that reproduces the run.</summary>
internal static class ScenarioAssert
{
    public static void NoViolations(ScenarioResult result, string scenario, int nodes, ulong seed, int maxPeers = 3, string options = "") =>
        Assert.True(
            result.Violations.IsEmpty,
            string.Create(
                CultureInfo.InvariantCulture,
                $"{string.Join('\n', result.Violations.Take(3))}\npigeon sim {scenario} --nodes {nodes} --seed {seed} --max-peers {maxPeers}{options}"));
}
