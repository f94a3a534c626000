using System.Globalization;
using PeerPigeon.TestKit;

namespace Tenants;

public sealed class TenantsTests
{
    // Set SEEDS=100 and MINUTES=3 for a longer search.
    [Fact]
    public void Every_order_is_booked_confirmed_and_charged_once() =>
        Run(Bug.None, seeds: Setting("SEEDS") ?? 2, minutes: Setting("MINUTES") ?? 1);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(Bug.OutboxIsEmptiedAtStart, "every order of")]
    [InlineData(Bug.OrderingKeyIsMissing, "in turn")]
    public void Scenario_finds_a_planted_bug(Bug bug, string condition)
    {
        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(() => Run(bug, seeds: 20, minutes: 1));

        Assert.Contains(condition, failure.Message.Split('\n')[0], StringComparison.Ordinal);
        Assert.InRange(failure.Faults.Count, 0, 3);
    }

    private static void Run(Bug bug, int seeds, int minutes)
    {
        TestScenario scenario = new($"tenants-{bug}")
        {
            Seeds = seeds,
            Duration = TimeSpan.FromMinutes(minutes),
            RecoveryTime = TimeSpan.FromMinutes(3),
            CheckDeterminism = bug == Bug.None,
        };
        scenario.Run(run => Restaurants.SetUp(run, bug));
    }

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
