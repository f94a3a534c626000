using System.Globalization;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>
/// Checks each <see cref="Rule"/> while peers use every feature and move between networks at random (docs/internals/test-suites.md).
/// </summary>
[Trait("Category", "Long")]
public sealed partial class IsolationTests
{
    /// <summary>The seeds in <c>ISOLATION_SEEDS</c>, such as 7 or 1-300.</summary>
    public static TheoryData<int> SeedRange()
    {
        // In seed 210, a peer switches while a watcher's value is on its way to the loop. In 741069, one returns during a check's read.
        if (Environment.GetEnvironmentVariable("ISOLATION_SEEDS") is not { } seeds)
            return [1, 2, 3, 4, 210, 741069];
        int[] range = [.. seeds.Split('-').Select(seed => int.Parse(seed, CultureInfo.InvariantCulture))];
        return [.. Enumerable.Range(range[0], range[^1] - range[0] + 1)];
    }

    [Theory]
    [Trait("Tier", "Commit")]
    [MemberData(nameof(SeedRange))]
    public void Named_networks_hold_for_every_feature(int seed) => Run(seed, usesRooms: false);

    [Theory]
    [MemberData(nameof(SeedRange))]
    public void Named_networks_hold_for_rooms_that_open_and_close(int seed) => Run(seed, usesRooms: true);

    private static void Run(int seed, bool usesRooms)
    {
        using StreamWriter? trace = Environment.GetEnvironmentVariable("ISOLATION_TRACE") is { } prefix ? new($"{prefix}{seed}.txt") : null;
        using Scenario scenario = new(Seeds.Of((ulong)seed), trace, usesRooms);

        Ledger ledger = scenario.Run();

        Assert.True(ledger.Violations.Count == 0, string.Join('\n', ledger.Violations));
        Assert.Empty(Enum.GetValues<Feature>().Except(ledger.Marks.Where(mark => mark.ReachedAnotherPeer).Select(mark => mark.Feature)));
    }
}
