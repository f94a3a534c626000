using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which the services of three networks publish, ask and enqueue under churn, crashes, partitions, fallbacks and wrong clocks. With an
/// even seed the large network is private. With an odd seed it has legacy peers, and the small one is private.
/// </summary>
internal static class ServicesScenario
{
    private const int LegacyPeers = 2;

    private static readonly TimeSpan Busy = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromMinutes(10);

    // A member whose first neighbours are new too learns the other members only from the next periodic digest.
    private static readonly TimeSpan MembershipSync = TimeSpan.FromMinutes(1);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var checks = new ServiceChecks(scenario);
        bool isPrivate = arguments.Seed % 2 == 0;
        var team = new ServiceNetwork(scenario, checks, "team", Math.Max(4, arguments.Nodes), isPrivate);
        var shop = new ServiceNetwork(scenario, checks, "shop", 3, !isPrivate);
        var residents = new ServiceNetwork(scenario, checks, "global", 2, isPrivate: false);
        for (var i = 0; i < LegacyPeers; i++)
            scenario.AddLegacyPeer(isPrivate ? "global" : "team", ServiceNetwork.JoinWithin);
        scenario.Advance(ServiceNetwork.JoinWithin);

        DateTimeOffset end = scenario.World.Now + Busy;
        var faults = new DocumentFaults(scenario, team.Peers, shop.Peers);
        faults.Schedule(end);
        Every(0.5, () => scenario.Pick(team.Services).Act());
        Every(3, () => scenario.Pick(shop.Services).Act());
        Every(3, () => scenario.Pick(residents.Services).Act());
        Every(40, () => RestartWithAnotherClock(scenario, scenario.Pick(team.Peers)));
        Every(30, () => FailMessaging(scenario, scenario.Pick(team.Peers)));
        scenario.Advance(Busy);
        faults.End();

        scenario.AdvanceUntil(() => scenario.World.Peers.All(peer => peer.Active == peer.Home && peer.HasLink(peer.Home)), ConvergenceTimeout);
        scenario.CheckRecovery();
        scenario.Advance(MembershipSync);
        foreach (ServiceNetwork network in (ServiceNetwork[])[team, shop, residents])
            ServicesRecover.Check(scenario, checks, network);
        scenario.AdvanceUntil(() => checks.Durable.IsComplete, ConvergenceTimeout);
        checks.Durable.CheckComplete();
        scenario.ExpectRoundTrips(1);
        ReadOnlySpan<(string Name, double Value)> totals =
        [
            ("replies", checks.CountOutcomes(error: null)), ("homeAway", checks.CountOutcomes(MeshErrors.HomeAway)),
            ("topicMessages", checks.Topics.Deliveries), ("durableMessages", checks.Durable.Deliveries),
            ("strangerCalls", checks.Isolation.GlobalCalls),
        ];
        scenario.ExpectNonZero(totals);
        return scenario.Result([.. totals, ("outcomeUnknown", checks.CountOutcomes(MeshErrors.OutcomeUnknown))]);

        void Every(double seconds, Action action) => scenario.Every(end, TimeSpan.FromSeconds(seconds), action);
    }

    // A client that misses the reset of its session loses its next call, and is notified of that. It must not be the call of the final check.
    private static void FailMessaging(ScenarioContext scenario, SimulatedPeer peer)
    {
        if (scenario.World is not { IsCut: false, Loss: 0 })
            return;
        scenario.World.Trace.Add(scenario.World.Now, "messaging-fault", peer.IdText);
        peer.Fail("/messaging");
    }

    // The member is back before the others notice. If its clock went back, they also ignore its first announcements.
    private static void RestartWithAnotherClock(ScenarioContext scenario, SimulatedPeer peer)
    {
        if (!peer.IsUp)
            return;
        peer.Crash();
        peer.ClockSkew = TimeSpan.FromSeconds(scenario.Random.Next(-120, 121));
        peer.Join();
    }
}
