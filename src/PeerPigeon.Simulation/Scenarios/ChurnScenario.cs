using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which the members of many networks keep joining and leaving, some of them flapping. Afterwards every network must be connected.
/// </summary>
internal static class ChurnScenario
{
    private const int PerNetwork = 20;
    private const int LargeRunPeers = 1000;
    private const int Shards = 8;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(30);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) =>
        Run(arguments, trace, arguments.Nodes >= LargeRunPeers ? Shards : 0);

    /// <param name="arguments">Size and seed.</param>
    /// <param name="shards">The number of shards; see <see cref="SimulatedWorld"/>.</param>
    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace, int shards)
    {
        using var scenario = new ScenarioContext(arguments, trace, shards: shards);
        int networks = Math.Max(2, arguments.Nodes / PerNetwork);
        // Every fifth network has two members, who are alone now and then; the others share the rest.
        int small = Math.Max(1, networks / 5);
        for (var i = 0; i < arguments.Nodes; i++)
        {
            int network = i < 2 * small ? i / 2 : small + (i % (networks - small));
            scenario.AddPeer(i >= arguments.Nodes - 2 ? "global" : string.Create(CultureInfo.InvariantCulture, $"net{network}"), JoinWithin);
        }

        // Large runs churn for an hour, others for ten minutes.
        DateTimeOffset end = scenario.World.Now + (arguments.Nodes >= LargeRunPeers ? TimeSpan.FromHours(1) : TimeSpan.FromMinutes(10));
        foreach (SimulatedPeer peer in scenario.World.Peers)
        {
            bool flaps = scenario.Random.Next(10) == 0;
            ScheduleChurn(scenario, peer, end, flaps ? 40 : 900);
        }

        scenario.AdvanceWithTraffic(end - scenario.World.Now, scenario.World.Everybody);
        foreach (SimulatedPeer peer in scenario.World.Peers)
            peer.Join();
        scenario.Advance(TimeSpan.FromSeconds(30));
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(0);
        return scenario.Result(("comings", scenario.World.Peers.Sum(peer => peer.Comings)));
    }

    private static void ScheduleChurn(ScenarioContext scenario, SimulatedPeer peer, DateTimeOffset end, double longest) =>
        scenario.World.Later(scenario.RandomSeconds(2, peer.IsUp ? longest : Math.Min(longest, 120)), () =>
    {
        if (scenario.World.Now >= end)
            return;
        if (!peer.IsUp)
            peer.Join();
        else if (scenario.Random.Next(2) == 0)
            peer.Leave();
        else
            peer.Crash(noticed: scenario.Random.Next(4) != 0);
        ScheduleChurn(scenario, peer, end, longest);
    });
}
