using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Scenario in which DHT records are written and read under a churn of 20% per hour, while some members send invalid records.</summary>
internal static class RecordScenario
{
    private const int LargeRunPeers = 1000;
    private const double ChurnPerHour = 0.2;
    private const double MinFoundShare = 0.999;

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace) { BroadcastProbability = 0 };
        SimulatedWorld world = scenario.World;
        TimeSpan joinWithin = TimeSpan.FromSeconds(arguments.Nodes >= 300 ? 60 : 10);
        scenario.AddPeers(arguments.Nodes, "gaming", joinWithin);
        scenario.Advance(joinWithin + ScenarioContext.RecoveryTime);

        var ledger = new RecordLedger(world);
        var survive = new RecordsSurvive(world, scenario.Findings, MinFoundShare);
        survive.Watch(ledger);
        var forger = new RecordForger(scenario, ledger);
        SimulatedPeer[] members = [.. world.Peers];
        TimeSpan length = arguments.Nodes >= LargeRunPeers
            ? TimeSpan.FromHours(6)
            : arguments.Nodes >= 100
            ? TimeSpan.FromHours(1)
            : TimeSpan.FromMinutes(20);
        DateTimeOffset end = world.Now + length;
        for (var i = 0; i < Math.Min(200, 2 * arguments.Nodes); i++)
            ledger.Write(ledger.Add(scenario.Pick(members)));
        scenario.Advance(TimeSpan.FromSeconds(10));

        scenario.Every(end, length / (members.Length * ChurnPerHour * length.TotalHours), () => LeaveAndRejoin(scenario, members));
        scenario.Every(end, TimeSpan.FromSeconds(10), () => Write(scenario, ledger, members));
        scenario.Every(end, TimeSpan.FromSeconds(2), () => Read(scenario, ledger, members));
        scenario.Every(end, TimeSpan.FromSeconds(30), forger.Offer);
        scenario.Advance(length);
        scenario.Advance(TimeSpan.FromSeconds(15));
        survive.CheckShare(ledger);
        forger.Check();
        return scenario.Result(
            ("writes", ledger.Written),
            ("meanOwners", Math.Round((double)ledger.OwnersAcknowledged / Math.Max(1, ledger.Written), 3)),
            ("reads", ledger.Reads),
            ("foundShare", Math.Round((double)ledger.Found / Math.Max(1, ledger.Reads), 5)),
            ("readSecondsP50", Math.Round(ledger.Latency(0.5), 3)),
            ("readSecondsP99", Math.Round(ledger.Latency(0.99), 3)),
            ("lookupHops", Math.Round(Sum(members, counters => counters.LookupHops) / Math.Max(1.0, Sum(members, counters => counters.Lookups)), 3)),
            ("lookupRequests", Math.Round(
                Sum(members, counters => counters.LookupRequests) / Math.Max(1.0, Sum(members, counters => counters.Lookups)), 3)),
            ("recordsHeld", Sum(members, counters => counters.Held)),
            ("repaired", Sum(members, counters => counters.Repaired)),
            ("replicated", Sum(members, counters => counters.Replicated)),
            ("handedOver", Sum(members, counters => counters.HandedOver)),
            ("offeredByLiar", forger.Offered),
            ("dhtBytesPerMemberSecond", Math.Round(Sum(members, counters => counters.BytesSent) / (double)members.Length / length.TotalSeconds, 1)),
            ("comings", members.Sum(peer => peer.Comings)));
    }

    private static long Sum(SimulatedPeer[] members, Func<DhtCounters, long> count) => members.Sum(peer => count(peer.Counters.Dht));

    // Half of the peers leave gracefully; the others crash and lose their records. All of them rejoin later.
    private static void LeaveAndRejoin(ScenarioContext scenario, SimulatedPeer[] members)
    {
        SimulatedPeer leaver = scenario.Pick(members);
        if (!leaver.IsUp)
            return;
        if (scenario.Random.Next(2) == 0)
            leaver.Leave();
        else
            leaver.Crash(noticed: scenario.Random.Next(2) == 0);
        scenario.World.Later(scenario.RandomSeconds(30, 600), leaver.Join);
    }

    private static void Write(ScenarioContext scenario, RecordLedger ledger, SimulatedPeer[] members)
    {
        SimulatedPeer writer = scenario.Pick(members);
        if (!IsSettled(scenario, writer))
            return;
        TrackedRecord old = scenario.Pick(ledger.All);
        switch (scenario.Random.Next(10))
        {
            case 0 when !old.IsUnsettled && IsSettled(scenario, old.Writer):
                ledger.Delete(old);
                break;
            case 1 or 2 when !old.IsUnsettled:
                ledger.Write(old, writer);
                break;
            default:
                ledger.Write(ledger.Add(writer));
                break;
        }
    }

    private static void Read(ScenarioContext scenario, RecordLedger ledger, SimulatedPeer[] members)
    {
        SimulatedPeer reader = scenario.Pick(members);
        TrackedRecord record = scenario.Pick(ledger.All);
        if (IsSettled(scenario, reader) && !record.IsUnsettled)
            ledger.Read(record, reader);
    }

    // A peer that has just joined has no link yet, and so no routes.
    internal static bool IsSettled(ScenarioContext scenario, SimulatedPeer peer) =>
        peer.IsUp && peer.HasLink(peer.Home) && scenario.World.Now - peer.LastChange > TimeSpan.FromSeconds(5);
}
