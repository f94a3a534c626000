using System.Globalization;
using PeerPigeon.TestKit;

namespace Tenants;

public sealed class TenantsTests
{
    // Set SEEDS=100 for a longer search.
    private static readonly int Seeds = int.Parse(Environment.GetEnvironmentVariable("SEEDS") ?? "3", CultureInfo.InvariantCulture);

    [Fact]
    public void Every_order_is_booked_confirmed_and_charged_once() =>
        new TestScenario("tenants") { Seeds = Seeds, CheckDeterminism = true }.Run(run => Restaurants.SetUp(run, Bug.None));

    [Theory]
    [InlineData(Bug.OutboxIsEmptiedAtStart, "every order of")]
    [InlineData(Bug.OrderingKeyIsMissing, "in turn")]
    public void Scenario_finds_a_planted_bug(Bug bug, string condition)
    {
        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(
            () => new TestScenario($"tenants-{bug}").Run(run => Restaurants.SetUp(run, bug)));

        Assert.Contains(condition, failure.Message.Split('\n')[0], StringComparison.Ordinal);
        Assert.InRange(failure.Faults.Count, 0, 3);
    }
}
