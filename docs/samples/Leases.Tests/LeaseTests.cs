using Akka.Actor;
using PeerPigeon.TestKit;

namespace Leases;

public sealed class LeaseTests
{
    private static readonly string[] Warehouses = ["north", "south", "west"];

    // Set PLANT_BUG=1 to see this test fail.
    [Fact]
    public void One_robot_at_a_time_uses_a_lift()
    {
        bool hasBug = Environment.GetEnvironmentVariable("PLANT_BUG") == "1";
        new TestScenario("leases") { Seeds = 10 }.Run(run => SetUp(run, hasBug));
    }

    [Fact]
    public void Scenario_finds_the_planted_bug()
    {
        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(
            () => new TestScenario("leases-with-bug") { Seeds = 10 }.Run(run => SetUp(run, hasBug: true)));

        Assert.Contains("server", Assert.Single(failure.Faults), StringComparison.Ordinal);
    }

    private static void SetUp(ScenarioRun run, bool hasBug)
    {
        foreach (string warehouse in Warehouses)
        {
            Lift lift = new(run.World.Time);
            AddPeer(run, warehouse, $"{warehouse}-server").OnStart(
                peer => peer.ActorOf(Props.Create(() => new LeaseServer(peer.PubSub.Mediator, peer.Time, hasBug)), "leases"));
            foreach (string robot in new[] { $"{warehouse}-ada", $"{warehouse}-bob" })
            {
                AddPeer(run, warehouse, robot).OnStart(
                    peer => peer.ActorOf(Props.Create(() => new Robot(peer.Mesh, peer.Time, lift, robot)), "robot"));
            }

            run.Always($"one robot uses the lift of {warehouse}", () => lift.Users.Count() <= 1, () => string.Join(" and ", lift.Users));
            run.Eventually($"the lift of {warehouse} is in use again", () => lift.Users.Any());
            run.Sometimes("a lift changes hands", () => lift.RobotsServed > 1);
        }
    }

    private static TestPeer AddPeer(ScenarioRun run, string warehouse, string name) => run.World.AddPeer(options =>
    {
        options.NetworkName = warehouse;
        options.Name = name;
    });
}
