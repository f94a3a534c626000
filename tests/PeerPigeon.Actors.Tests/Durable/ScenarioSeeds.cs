using System.Globalization;

namespace PeerPigeon.Actors.Tests;

internal static class ScenarioSeeds
{
    /// <summary><c>.ci/long</c> sets <c>SCENARIO_FIRST_SEED</c>, so that each of its runs has new seeds.</summary>
    public static ulong First { get; } = ulong.Parse(Environment.GetEnvironmentVariable("SCENARIO_FIRST_SEED") ?? "1", CultureInfo.InvariantCulture);
}
