namespace PeerPigeon.Simulation;

/// <summary>Scenarios that each inject one kind of fault and check that the networks recover.</summary>
internal static class FaultScenarios
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(90);

    /// <summary>
    /// One peer of each pair leaves and rejoins for five minutes. Flap damping keeps its partner from switching networks every time.
    /// </summary>
    public static ScenarioResult Flapping(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        DateTimeOffset end = scenario.World.Now + TimeSpan.FromMinutes(5);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            Flap(scenario, leaver, end);
        scenario.AdvanceWithTraffic(end - scenario.World.Now, pairs.Stayers);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Join();
        scenario.ExpectHome(pairs, WaitLimit, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(1);
        return scenario.Result(("mostFalls", Math.Round(scenario.Fallbacks / (double)pairs.All.Count, 2)));
    }

    /// <summary>
    /// The hub crashes repeatedly and restarts with a new epoch. Networks survive, and no peer mistakes a freshly started hub's low counts for an
    /// empty home.
    /// </summary>
    public static ScenarioResult HubRestart(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        int teamSize = Math.Max(2, scenario.Nodes / 3);
        SimulatedPeer[] team = scenario.AddPeers(teamSize, "team", TimeSpan.FromSeconds(5));
        var pairs = new Pairs(scenario, nodes: Math.Max(4, scenario.Nodes - teamSize));
        for (var round = 0; round < 2; round++)
        {
            scenario.World.Hub.Crash();
            foreach (SimulatedPeer leaver in pairs.Leavers)
            {
                if (scenario.Random.Next(2) == 0)
                    scenario.World.Later(scenario.RandomDelay(TimeSpan.FromSeconds(4)), () => leaver.Crash());
            }

            scenario.AdvanceWithTraffic(scenario.RandomSeconds(5, 40), [.. team, .. pairs.Stayers]);
            scenario.World.Hub.Start();
            foreach (SimulatedPeer leaver in pairs.Leavers)
                scenario.World.Later(scenario.RandomSeconds(5, 25), leaver.Join);
            scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(75), [.. team, .. pairs.Stayers]);
        }

        // While the hub is down, no home is known to be empty, so the fallback delay is paused.
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Leave();
        scenario.AdvanceWithTraffic(scenario.RandomSeconds(2, 6), pairs.Stayers);
        scenario.World.Hub.Crash();
        scenario.AdvanceWithTraffic(scenario.RandomSeconds(5, 20), pairs.Stayers);
        scenario.World.Hub.Start();
        scenario.ExpectAway(pairs, WaitLimit + WaitLimit, pairs.Stayers);
        scenario.World.Hub.Crash();
        scenario.AdvanceWithTraffic(scenario.RandomSeconds(5, 20), pairs.Stayers);
        scenario.World.Hub.Start();
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Join();
        scenario.ExpectHome(pairs, WaitLimit, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(1);
        return scenario.Result();
    }

    /// <summary>A two-way partition, then a one-way partition. After they heal, each network reconnects and the pairs return home.</summary>
    public static ScenarioResult Partition(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        int teamSize = Math.Max(4, scenario.Nodes / 2);
        SimulatedPeer[] team = scenario.AddPeers(teamSize, "team", TimeSpan.FromSeconds(5));
        var pairs = new Pairs(scenario, nodes: Math.Max(4, scenario.Nodes - teamSize));
        foreach (bool oneWay in (bool[])[false, true])
        {
            Participant[] island = [.. scenario.World.Everybody.Where(_ => scenario.Random.Next(2) == 0)];
            using (scenario.World.Partition(island, oneWay: oneWay))
                scenario.AdvanceWithTraffic(scenario.RandomSeconds(20, 60), [.. team, .. pairs.Stayers]);
            scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(20), [.. team, .. pairs.Stayers]);
        }

        scenario.CheckRecovery();
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Leave();
        scenario.ExpectAway(pairs, TimeSpan.FromMinutes(4), pairs.Stayers);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Join();
        TimeSpan home = FallbackReturned.UnreachableMemory + WaitLimit;
        scenario.ExpectHome(pairs, home, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(1);
        return scenario.Result();
    }

    /// <summary>
    /// Fallback on a legacy hub with legacy peers. A switch is a goodbye, a close, a wait and a reconnect, and peers that fell back find each other
    /// only through sightings.
    /// </summary>
    public static ScenarioResult LegacyHub(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        SimulatedHub hub = scenario.World.AddLegacyHub("foreign");
        int legacyPeers = Math.Max(2, scenario.Nodes / 4);
        foreach (string network in (string[])["global", "team"])
        {
            for (var i = 0; i < legacyPeers; i++)
                scenario.AddLegacyPeer(network, TimeSpan.FromSeconds(5), hub);
        }

        SimulatedPeer[] team = scenario.AddPeers(2, "team", TimeSpan.FromSeconds(5), hub);
        var pairs = new Pairs(scenario, hub, Math.Max(4, scenario.Nodes - legacyPeers));
        Participant[] senders = [.. team, .. pairs.Stayers, .. scenario.World.Everybody.OfType<LegacyPeer>()];
        scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(10), senders);
        List<IDisposable> cuts = [.. pairs.All.Select(pair => scenario.World.Partition([pair.Stayer], [pair.Leaver]))];
        TimeSpan timeout = TimeSpan.FromSeconds(150);
        scenario.ExpectAway(pairs, timeout, senders, both: true);
        scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(10), senders);
        cuts.ForEach(cut => cut.Dispose());
        // Both peers announced themselves while they could not reach each other. A new announcement produces a sighting.
        foreach (SimulatedPeer leaver in pairs.Leavers)
        {
            leaver.Crash();
            scenario.World.Later(scenario.RandomSeconds(1, 10), leaver.Join);
        }

        TimeSpan home = TimeSpan.FromMinutes(8);
        scenario.ExpectHome(pairs, home, senders);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(pairs.All.Count);
        return scenario.Result();
    }

    internal static void Flap(ScenarioContext scenario, SimulatedPeer leaver, DateTimeOffset end) =>
        scenario.World.Later(scenario.RandomSeconds(2, 45), () =>
    {
        if (scenario.World.Now >= end)
            return;
        if (!leaver.IsUp)
            leaver.Join();
        else if (scenario.Random.Next(2) == 0)
            leaver.Leave();
        else
            leaver.Crash();
        Flap(scenario, leaver, end);
    });
}
