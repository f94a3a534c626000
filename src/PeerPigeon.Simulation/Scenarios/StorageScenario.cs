using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which members of three networks edit documents with the same names under churn, crashes, partitions and fallbacks, while a malicious
/// member sends forged entries. In the end all replicas must agree and no write may be lost.
/// </summary>
internal static class StorageScenario
{
    private static readonly TimeSpan Join = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Busy = TimeSpan.FromMinutes(6);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromMinutes(10);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace) { BroadcastProbability = 0 };
        var checks = new DocumentChecks(scenario);
        SimulatedPeer[] team = scenario.AddPeers(Math.Max(4, arguments.Nodes), "team", Join);
        SimulatedPeer[] shop = scenario.AddPeers(3, "shop", Join);
        SimulatedPeer[] residents = scenario.AddPeers(2, "global", Join);
        var forger = new DocumentForger(scenario, checks.Ledger, checks.Owners, scenario.AddPeer("team", Join));
        SimulatedPeer[] honest = [.. team, .. shop, .. residents];
        foreach (SimulatedPeer peer in scenario.World.Peers)
            peer.Disk.Latency = scenario.RandomSeconds(0, scenario.Random.Next(4) == 0 ? 1 : 0.02);
        scenario.Advance(Join + ScenarioContext.RecoveryTime);

        DateTimeOffset end = scenario.World.Now + Busy;
        var editors = new DocumentEditors(scenario, checks, end);
        var faults = new DocumentFaults(scenario, team, shop);
        scenario.Every(end, TimeSpan.FromSeconds(1), () => editors.Act(scenario.Pick(team)));
        scenario.Every(end, TimeSpan.FromSeconds(5), () => editors.Act(scenario.Pick(shop)));
        scenario.Every(end, TimeSpan.FromSeconds(10), () => editors.Act(scenario.Pick(residents)));
        scenario.Every(end, TimeSpan.FromSeconds(5), () => forger.Offer(team));
        scenario.World.Later(Busy / 2, () => forger.RestartWithForgeries(team));
        faults.Schedule(end);
        scenario.Advance(Busy);
        faults.End();

        DateTimeOffset healed = scenario.World.Now;
        scenario.Advance(ScenarioContext.RecoveryTime);
        foreach (SimulatedPeer[] members in (SimulatedPeer[][])[team, shop, residents])
            checks.Counts.Check(members[0].Home, checks.Replicas.Expect(scenario, members, ConvergenceTimeout));
        double agreed = (scenario.World.Now - healed).TotalSeconds;
        checks.Writes.Check(honest);
        checks.Deletions.Check(honest);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(1);
        ReadOnlySpan<(string Name, double Value)> totals =
        [
            ("writes", checks.Ledger.Written.Count), ("deletions", checks.Ledger.Deleted.Count), ("reads", editors.Reads), ("grants", editors.Grants),
            ("additions", checks.Counts.Additions),
            ("refused", editors.Refused), ("lies", forger.Offered), .. faults.Totals,
        ];
        scenario.ExpectNonZero(totals);
        return scenario.Result([.. totals, ("documents", team[0].Disk.Entries.Count), ("secondsToAgree", agreed)]);
    }
}

/// <summary>Creates and registers all document checkers.</summary>
internal sealed class DocumentChecks
{
    public DocumentChecks(ScenarioContext scenario)
    {
        SimulatedWorld world = scenario.World;
        Writes = new(world, scenario.Findings, Ledger);
        Deletions = new(world, scenario.Findings, Ledger);
        Owners = new(world, scenario.Findings);
        Readers = new(world, scenario.Findings);
        Counts = new(world, scenario.Findings);
        Replicas = new(world, scenario.Findings, Readers);
        world.Observers.Add(Ledger);
        world.Observers.Add(new PendingTruthful(world, scenario.Findings, Ledger));
        world.Observers.Add(Owners);
        foreach (string network in (string[])["team", "shop", "global"])
        {
            var clear = new NothingInClear(world, scenario.Findings, NetworkName.Parse(ScenarioContext.Name(network)));
            clear.Hide(OnlyReadersRead.Private);
            world.Observers.Add(clear);
        }
    }

    public DocumentLedger Ledger { get; } = new();

    public WritesSurvive Writes { get; }

    public DeletionsHold Deletions { get; }

    public OnlyOwnersWrite Owners { get; }

    public OnlyReadersRead Readers { get; }

    public CountsAddUp Counts { get; }

    public ReplicasAgree Replicas { get; }
}
