using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario that checks that broadcasts reach all members within the limits on copies and hops, and despite frame loss and crashes.
/// </summary>
internal static class GossipScenario
{
    private const double CopiesAtMost = 1.3;
    private const double Loss = 0.1;
    private const double LeastOfPairs = 0.9999;
    private const int PairsToProve = 100_000;

    // Four legacy peers with three links each form the smallest closed group; this allows for one that is twice as large.
    private const int SmallIsland = 8;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Arrive = TimeSpan.FromSeconds(3);

    // A dead neighbour is detected after 15 s. Then new links are opened and missed frames are requested.
    private static readonly TimeSpan Repair = TimeSpan.FromSeconds(75);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) =>
        ScenarioResults.Combine(RunOurs(arguments, trace), RunMixed(arguments, trace));

    private static ScenarioResult RunOurs(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace);
        var meter = new GossipMeter(story.Ledger);
        story.World.Observers.Add(meter);
        for (var i = 0; i < arguments.Nodes; i++)
            story.Peer("gaming", JoinWithin);
        story.Pass(JoinWithin);
        story.Calm();

        story.Pass(Settle);

        IReadOnlyList<SimulatedPeer> members = story.World.Peers;
        SimulatedPeer[] origins = [.. Enumerable.Range(0, 5).Select(_ => story.Pick(members))];
        Speak(story, origins, 40);
        story.Pass(Arrive);
        List<Utterance> settled = Speak(story, origins, 10);
        story.Pass(Arrive);
        int others = members.Count - 1;
        double copies = settled.Average(meter.Copies), hops = Percentile99([.. settled.SelectMany(meter.Hops)]);
        double delivery = Delivery(settled, members), hopsAtMost = Math.Log2(members.Count) + 2;
        story.Expect("GossipDelivery", delivery >= 1, Said($"{delivery:P4} of pairs were reached without any loss"));
        story.Expect(
            "GossipCopies", copies <= CopiesAtMost * others,
            Said($"{copies} copies a message are more than {CopiesAtMost} for each of {others} others"));
        story.Expect(
            "GossipHops", hops <= hopsAtMost, Said($"the 99th percentile of hops is {hops}, above log2({members.Count}) + 2 = {hopsAtMost:0.##}"));

        story.World.Loss = Loss;
        List<Utterance> lossy = Speak(story, origins, 30);
        story.Pass(TimeSpan.FromSeconds(20));
        double lossyDelivery = Delivery(lossy, members);
        story.Expect("GossipRepair", lossyDelivery >= LeastOfPairs, Said($"{lossyDelivery:P4} of pairs were reached with {Loss:P0} of frames lost"));

        (List<Utterance> deadly, List<SimulatedPeer> survivors) = Kill(story, members);
        story.Pass(Repair);
        long pairs = (long)deadly.Count * (survivors.Count - 1);
        double deadlyDelivery = Delivery(deadly, survivors);
        story.Expect(
            "GossipRepair", deadlyDelivery >= LeastOfPairs,
            Said($"{deadlyDelivery:P4} of {pairs} pairs were reached with {Loss:P0} of frames lost and a fifth of the peers killed"));
        return story.Result(
            ("delivery", delivery),
            ("copiesPerMessage", Math.Round(copies, 1)),
            ("copiesRatio", Math.Round(copies / others, 4)),
            ("hopsP99", hops),
            ("linksP99", hops + 1),
            ("hopsMean", Math.Round(settled.SelectMany(meter.Hops).Average(), 2)),
            ("lossDelivery", Math.Round(lossyDelivery, 6)),
            ("lossCopiesRatio", Math.Round(lossy.Average(meter.Copies) / others, 4)),
            ("killDelivery", Math.Round(deadlyDelivery, 6)),
            ("killPairs", pairs));
    }

    // Half of the messages before a fifth of the peers die at once, half after it; frames are lost all the time.
    private static (List<Utterance> Said, List<SimulatedPeer> Survivors) Kill(Story story, IReadOnlyList<SimulatedPeer> members)
    {
        List<SimulatedPeer> survivors = [.. members];
        List<SimulatedPeer> dead = [];
        while (dead.Count < members.Count / 5)
        {
            SimulatedPeer victim = story.Pick(survivors);
            survivors.Remove(victim);
            dead.Add(victim);
        }

        int messages = members.Count >= 1000 ? (PairsToProve / (survivors.Count - 1)) + 2 : 40;
        SimulatedPeer[] origins = [.. Enumerable.Range(0, 5).Select(_ => story.Pick(survivors))];
        List<Utterance> said = Speak(story, origins, messages / 2, perSecond: 8);
        foreach (SimulatedPeer victim in dead)
            victim.Crash(noticed: story.Chance.Next(2) == 0);
        said.AddRange(Speak(story, origins, messages - (messages / 2), perSecond: 8));
        return (said, survivors);
    }

    /// <summary>The last part, in which half of the members are legacy peers.</summary>
    /// <param name="arguments">Size and seed.</param>
    /// <param name="trace">Records the run.</param>
    /// <param name="isolated">How many legacy peers are made an island. By themselves they form one in few seeds.</param>
    internal static ScenarioResult RunMixed(ScenarioArguments arguments, SimulationTrace trace, int isolated = 0)
    {
        using var story = new Story(arguments, trace);
        var meter = new GossipMeter(story.Ledger);
        story.World.Observers.Add(meter);
        for (var i = 0; i < arguments.Nodes / 2; i++)
            story.Peer("gaming", JoinWithin);
        for (var i = arguments.Nodes / 2; i < arguments.Nodes; i++)
            story.Tab("gaming", JoinWithin);
        using IDisposable? island = isolated > 0 ? story.World.Partition([.. story.World.Everybody.TakeLast(isolated)]) : null;
        story.Pass(JoinWithin);
        story.Calm();

        IReadOnlyList<Participant> members = story.World.Everybody;
        Participant[] origins = [.. Enumerable.Range(0, 10).Select(_ => story.Pick(members))];
        List<(Utterance Message, HashSet<Participant> Connected)> sent = [];
        var cutOff = 0;
        for (var i = 0; i < 30; i++)
        {
            Participant origin = origins[i % origins.Length];
            cutOff = Math.Max(cutOff, members.Count - Company.ReachedFrom(members[0], members).Count);
            HashSet<Participant> connected = Company.ReachedFrom(origin, members);
            sent.Add((Speak(story, [origin], 1)[0], connected));
        }

        story.Pass(Arrive);

        // Legacy peers with similar ids can fill each other's links and form an island, which they do not detect. No message can reach
        // it, so delivery is required along existing links. The size of the islands has its own limit, so that they cannot excuse every loss.
        int missed = sent.Sum(
            entry => entry.Connected.Count(peer => peer != entry.Message.Sender && !entry.Message.Reached.Contains(peer.Id)));
        int mostCutOff = Math.Max(SmallIsland, members.Count / 10);
        story.Expect("GossipDelivery", missed == 0, $"{missed} deliveries to connected peers are missing where half of the members are 1.1.3");
        story.Expect("LegacyIslands", cutOff <= mostCutOff, $"{cutOff} members have no path to the native peers; at most {mostCutOff} may");
        List<Utterance> said = [.. sent.Select(entry => entry.Message)];
        return story.Result(
            ("mixedDelivery", Delivery(said, members)),
            ("mixedCutOff", cutOff),
            ("mixedCopiesRatio", Math.Round(said.Average(meter.Copies) / (members.Count - 1), 4)));
    }

    private static List<Utterance> Speak(Story story, Participant[] origins, int messages, int perSecond = 4)
    {
        List<Utterance> said = [];
        for (var i = 0; i < messages; i++)
        {
            said.Add(story.Ledger.Say(origins[i % origins.Length]));
            story.Pass(TimeSpan.FromSeconds(1.0 / perSecond));
        }

        return said;
    }

    private static double Delivery(IReadOnlyCollection<Utterance> said, IReadOnlyCollection<Participant> members)
    {
        long wanted = 0, reached = 0;
        foreach (Utterance utterance in said)
        {
            foreach (Participant member in members)
            {
                if (member == utterance.Sender)
                    continue;
                wanted++;
                reached += utterance.Reached.Contains(member.Id) ? 1 : 0;
            }
        }

        return (double)reached / wanted;
    }

    private static double Percentile99(List<int> values)
    {
        values.Sort();
        return values[(int)Math.Ceiling(values.Count * 0.99) - 1];
    }

    private static string Said(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
