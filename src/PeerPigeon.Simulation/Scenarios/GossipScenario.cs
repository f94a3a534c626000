using static System.FormattableString;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario that checks that broadcasts reach all members within the limits on copies and hops, and despite frame loss and crashes.
/// </summary>
internal static class GossipScenario
{
    private const double MaxCopies = 1.3;
    private const double Loss = 0.1;
    private const double MinDelivery = 0.9999;
    private const int PairsToProve = 100_000;

    // Four legacy peers with three links each form the smallest closed group; this allows for one that is twice as large.
    private const int SmallIsland = 8;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Arrive = TimeSpan.FromSeconds(3);

    // A dead neighbour is detected after 15 s. Then new links are opened and missed frames are requested.
    private static readonly TimeSpan Repair = TimeSpan.FromSeconds(75);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) =>
        ScenarioResults.Combine(RunNative(arguments, trace), RunMixed(arguments, trace));

    private static ScenarioResult RunNative(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        GossipMeter meter = scenario.Watch(new GossipMeter(scenario.Ledger));
        scenario.AddPeers(arguments.Nodes, "gaming", JoinWithin);
        scenario.Advance(JoinWithin);
        scenario.CheckRecovery();

        scenario.Advance(Settle);

        IReadOnlyList<SimulatedPeer> members = scenario.World.Peers;
        SimulatedPeer[] origins = [.. Enumerable.Range(0, 5).Select(_ => scenario.Pick(members))];
        Broadcast(scenario, origins, 40);
        scenario.Advance(Arrive);
        List<TrackedBroadcast> settled = Broadcast(scenario, origins, 10);
        scenario.Advance(Arrive);
        int others = members.Count - 1;
        double copies = settled.Average(meter.Copies), hops = Percentile99([.. settled.SelectMany(meter.Hops)]);
        double delivery = Delivery(settled, members), maxHops = Math.Log2(members.Count) + 2;
        scenario.Expect("GossipDelivery", delivery >= 1, Invariant($"only {delivery:P4} of deliveries succeeded on lossless links"));
        scenario.Expect(
            "GossipCopies", copies <= MaxCopies * others,
            Invariant($"{copies} copies per message exceed the limit of {MaxCopies} for each of {others} recipients"));
        scenario.Expect(
            "GossipHops", hops <= maxHops, Invariant($"the 99th percentile of hops is {hops}, above log2({members.Count}) + 2 = {maxHops:0.##}"));

        scenario.World.Loss = Loss;
        List<TrackedBroadcast> lossy = Broadcast(scenario, origins, 30);
        scenario.Advance(TimeSpan.FromSeconds(20));
        double lossyDelivery = Delivery(lossy, members);
        scenario.Expect("GossipRepair", lossyDelivery >= MinDelivery, Invariant($"{lossyDelivery:P4} of deliveries succeeded with {Loss:P0} of frames lost"));

        (List<TrackedBroadcast> duringCrashes, List<SimulatedPeer> survivors) = Kill(scenario, members);
        scenario.Advance(Repair);
        long pairs = (long)duringCrashes.Count * (survivors.Count - 1);
        double crashDelivery = Delivery(duringCrashes, survivors);
        scenario.Expect(
            "GossipRepair", crashDelivery >= MinDelivery,
            Invariant($"{crashDelivery:P4} of {pairs} deliveries succeeded with {Loss:P0} of frames lost and a fifth of the peers killed"));
        return scenario.Result(
            ("delivery", delivery),
            ("copiesPerMessage", Math.Round(copies, 1)),
            ("copiesRatio", Math.Round(copies / others, 4)),
            ("hopsP99", hops),
            ("linksP99", hops + 1),
            ("hopsMean", Math.Round(settled.SelectMany(meter.Hops).Average(), 2)),
            ("lossDelivery", Math.Round(lossyDelivery, 6)),
            ("lossCopiesRatio", Math.Round(lossy.Average(meter.Copies) / others, 4)),
            ("killDelivery", Math.Round(crashDelivery, 6)),
            ("killPairs", pairs));
    }

    // Half of the messages are sent before a fifth of the peers crash at once, and half afterwards. Frames are lost throughout.
    private static (List<TrackedBroadcast> Broadcasts, List<SimulatedPeer> Survivors) Kill(
        ScenarioContext scenario, IReadOnlyList<SimulatedPeer> members)
    {
        List<SimulatedPeer> survivors = [.. members];
        List<SimulatedPeer> dead = [];
        while (dead.Count < members.Count / 5)
        {
            SimulatedPeer victim = scenario.Pick(survivors);
            survivors.Remove(victim);
            dead.Add(victim);
        }

        int messages = members.Count >= 1000 ? (PairsToProve / (survivors.Count - 1)) + 2 : 40;
        SimulatedPeer[] origins = [.. Enumerable.Range(0, 5).Select(_ => scenario.Pick(survivors))];
        List<TrackedBroadcast> broadcasts = Broadcast(scenario, origins, messages / 2, perSecond: 8);
        foreach (SimulatedPeer victim in dead)
            victim.Crash(noticed: scenario.Random.Next(2) == 0);
        broadcasts.AddRange(Broadcast(scenario, origins, messages - (messages / 2), perSecond: 8));
        return (broadcasts, survivors);
    }

    /// <summary>The last part, in which half of the members are legacy peers.</summary>
    /// <param name="arguments">Size and seed.</param>
    /// <param name="isolated">How many legacy peers are made an island. By themselves they form one in few seeds.</param>
    internal static ScenarioResult RunMixed(ScenarioArguments arguments, SimulationTrace trace, int isolated = 0)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        GossipMeter meter = scenario.Watch(new GossipMeter(scenario.Ledger));
        scenario.AddPeers(arguments.Nodes / 2, "gaming", JoinWithin);
        for (var i = arguments.Nodes / 2; i < arguments.Nodes; i++)
            scenario.AddLegacyPeer("gaming", JoinWithin);
        using IDisposable? island = isolated > 0 ? scenario.World.Partition([.. scenario.World.Everybody.TakeLast(isolated)]) : null;
        scenario.Advance(JoinWithin);
        scenario.CheckRecovery();

        IReadOnlyList<Participant> members = scenario.World.Everybody;
        Participant[] origins = [.. Enumerable.Range(0, 10).Select(_ => scenario.Pick(members))];
        List<(TrackedBroadcast Message, HashSet<Participant> Connected)> sent = [];
        var cutOff = 0;
        for (var i = 0; i < 30; i++)
        {
            Participant origin = origins[i % origins.Length];
            cutOff = Math.Max(cutOff, members.Count - Connectivity.ReachedFrom(members[0], members).Count);
            HashSet<Participant> connected = Connectivity.ReachedFrom(origin, members);
            sent.Add((Broadcast(scenario, [origin], 1)[0], connected));
        }

        scenario.Advance(Arrive);

        // Legacy peers with similar ids can fill each other's links and form an island, which they do not detect. No message can reach
        // it, so delivery is required along existing links. The size of the islands has its own limit, so that they cannot excuse every loss.
        int missed = sent.Sum(
            entry => entry.Connected.Count(peer => peer != entry.Message.Sender && !entry.Message.Reached.Contains(peer.Id)));
        int maxCutOff = Math.Max(SmallIsland, members.Count / 10);
        scenario.Expect("GossipDelivery", missed == 0, $"{missed} deliveries to connected peers are missing where half of the members are 1.1.3");
        scenario.Expect("LegacyIslands", cutOff <= maxCutOff, $"{cutOff} members have no path to the native peers; the limit is {maxCutOff}");
        List<TrackedBroadcast> broadcasts = [.. sent.Select(entry => entry.Message)];
        return scenario.Result(
            ("mixedDelivery", Delivery(broadcasts, members)),
            ("mixedCutOff", cutOff),
            ("mixedCopiesRatio", Math.Round(broadcasts.Average(meter.Copies) / (members.Count - 1), 4)));
    }

    private static List<TrackedBroadcast> Broadcast(ScenarioContext scenario, Participant[] origins, int messages, int perSecond = 4)
    {
        List<TrackedBroadcast> broadcasts = [];
        for (var i = 0; i < messages; i++)
        {
            broadcasts.Add(scenario.Ledger.Broadcast(origins[i % origins.Length]));
            scenario.Advance(TimeSpan.FromSeconds(1.0 / perSecond));
        }

        return broadcasts;
    }

    private static double Delivery(IReadOnlyCollection<TrackedBroadcast> broadcasts, IReadOnlyCollection<Participant> members)
    {
        long wanted = 0, reached = 0;
        foreach (TrackedBroadcast broadcast in broadcasts)
        {
            foreach (Participant member in members)
            {
                if (member == broadcast.Sender)
                    continue;
                wanted++;
                reached += broadcast.Reached.Contains(member.Id) ? 1 : 0;
            }
        }

        return (double)reached / wanted;
    }

    private static double Percentile99(List<int> values)
    {
        values.Sort();
        return values[(int)Math.Ceiling(values.Count * 0.99) - 1];
    }
}
