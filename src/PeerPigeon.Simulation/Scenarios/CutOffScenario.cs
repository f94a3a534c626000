using System.Globalization;
using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which writers are partitioned long enough to republish their records, while other peers write and delete the same keys. No stale value
/// may reappear when the partition heals.
/// </summary>
internal static class CutOffScenario
{
    private const int KeysPerWriter = 4;
    private static readonly Config Hourly = HoconConfig.Parse("peerpigeon.dht.replication.republish = 1 hour");
    private static readonly TimeSpan Join = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromMinutes(10);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace, Hourly) { BroadcastProbability = 0 };
        SimulatedWorld world = scenario.World;
        scenario.AddPeers(arguments.Nodes, "gaming", Join);
        scenario.Advance(Join + ScenarioContext.RecoveryTime);
        SimulatedPeer[] members = [.. world.Peers];
        foreach (SimulatedPeer member in members)
            member.AllowFallback(false);        // a partitioned peer stays in its network and its DHT

        // One writer is isolated. The others form a partition that is large enough for a record to find its owners there.
        SimulatedPeer[] cutOff = members[..Math.Max(2, members.Length / 2)], others = members[cutOff.Length..];
        var records = new NothingComesBack(world, scenario.Findings);
        (string Key, SimulatedPeer Writer)[] keys =
        [
            .. Enumerable.Range(0, 4).SelectMany(writer => Enumerable.Range(0, KeysPerWriter).Select(
                number => (string.Create(CultureInfo.InvariantCulture, $"key-{writer}-{number}"), cutOff[writer % cutOff.Length]))),
        ];
        foreach ((string key, SimulatedPeer writer) in keys)
            records.Write(writer, key);
        scenario.Advance(TimeSpan.FromMinutes(1));

        TimeSpan apart = scenario.RandomSeconds(2 * 3600, 4 * 3600);
        using (world.Partition(cutOff))
        using (world.Partition(cutOff[..1]))
        {
            foreach ((string key, SimulatedPeer writer) in keys)
            {
                TimeSpan first = scenario.RandomSeconds(60, 5400);
                bool deletes = scenario.Random.Next(2) == 0;
                world.Later(first, () => Change(scenario.Pick(others), key, deletes));
                if (scenario.Random.Next(4) == 0)
                    // Written in the partition, but still the latest write.
                    world.Later(first + scenario.RandomSeconds(60, 1500), () => records.Write(writer, key));
                world.Later(apart - TimeSpan.FromMinutes(2), () => Read(key));
            }

            scenario.Advance(apart);
        }

        records.IsHealed = true;
        DateTimeOffset healed = world.Now;
        records.ExpectAgreement(scenario, members, ConvergenceTimeout);
        double agreed = (world.Now - healed).TotalSeconds;
        scenario.Advance(TimeSpan.FromMinutes(10));       // lets replication check every record once more
        records.ExpectAgreement(scenario, members, ConvergenceTimeout);
        scenario.CheckRecovery();
        return scenario.Result(
            ("hoursApart", Math.Round(apart.TotalHours, 2)), ("writes", records.Writes), ("reads", records.Reads), ("secondsToAgree", agreed));

        void Change(SimulatedPeer writer, string key, bool deletes)
        {
            if (deletes)
                records.Delete(writer, key);
            else
                records.Write(writer, key);
        }

        void Read(string key)
        {
            foreach (SimulatedPeer reader in members)
                records.Read(reader, key);
        }
    }
}
