using System.Globalization;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which two halves of a network are partitioned for an hour and write the same DHT keys. After healing, all must read the same.
/// </summary>
internal static class MergeScenario
{
    private const int Shared = 20;
    private static readonly TimeSpan PartitionDuration = TimeSpan.FromHours(1);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(30);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace) { BroadcastProbability = 0 };
        SimulatedWorld world = scenario.World;
        TimeSpan joinWithin = TimeSpan.FromSeconds(10);
        scenario.AddPeers(arguments.Nodes, "gaming", joinWithin);
        scenario.Advance(joinWithin + ScenarioContext.RecoveryTime);

        var ledger = new RecordLedger(world);
        SimulatedPeer[] members = [.. world.Peers];
        SimulatedPeer[][] halves = [members[..(members.Length / 2)], members[(members.Length / 2)..]];
        TrackedRecord[] shared = [.. Enumerable.Range(0, Shared).Select(_ => ledger.Add(scenario.Pick(members)))];
        foreach (TrackedRecord record in shared)
            ledger.Write(record);
        scenario.Advance(TimeSpan.FromSeconds(20));

        DateTimeOffset end = world.Now + PartitionDuration;
        using (world.Partition(halves[0]))
        {
            scenario.Every(end, TimeSpan.FromSeconds(20), () => ledger.Write(scenario.Pick(shared), scenario.Pick(scenario.Pick(halves))));
            scenario.Every(end, TimeSpan.FromSeconds(60), () => ledger.Write(ledger.Add(scenario.Pick(members))));
            scenario.Advance(PartitionDuration + TimeSpan.FromSeconds(30));
        }

        DateTimeOffset healed = world.Now;
        List<string> differing = Differing(scenario, ledger, members);
        while (differing.Count > 0 && world.Now < healed + ConvergenceTimeout)
        {
            scenario.Advance(PollInterval);
            differing = Differing(scenario, ledger, members);
        }

        scenario.Expect(
            nameof(RecordsSurvive), differing.Count == 0,
            string.Create(CultureInfo.InvariantCulture, $"{ConvergenceTimeout.TotalMinutes:0} minutes after the partition healed, members still disagree on {differing.Count} keys: {string.Join(", ", differing.Take(5))}"));
        scenario.CheckRecovery();
        return scenario.Result(
            ("writes", ledger.Written),
            ("keys", ledger.All.Count),
            ("secondsToAgree", (world.Now - healed).TotalSeconds),
            ("repaired", members.Sum(peer => peer.Counters.Dht.Repaired)),
            ("replicated", members.Sum(peer => peer.Counters.Dht.Replicated)));
    }

    // Returns the keys for which some member reads anything other than the latest write.
    private static List<string> Differing(ScenarioContext scenario, RecordLedger ledger, SimulatedPeer[] members)
    {
        var wrong = new SortedSet<string>(StringComparer.Ordinal);
        var readers = members.Length <= 30 ? members : [.. Enumerable.Range(0, 30).Select(_ => scenario.Pick(members))];
        var asked = 0;
        var answered = 0;
        foreach (TrackedRecord record in ledger.All)
        {
            foreach (SimulatedPeer reader in readers)
            {
                asked++;
                scenario.World.Begin(async () =>
                {
                    DhtValue? found = await reader.Mesh.Dht.GetAsync(record.Key);
                    answered++;
                    if ((string?)found?.Value != record.Value)
                        wrong.Add(record.Key);
                });
            }

            scenario.Advance(TimeSpan.FromSeconds(1));
        }

        scenario.AdvanceUntil(() => answered == asked, TimeSpan.FromSeconds(60));
        if (answered < asked)
            wrong.Add("reads that did not complete");
        return [.. wrong];
    }
}
