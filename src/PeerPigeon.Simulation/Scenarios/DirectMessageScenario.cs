using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which random pairs send direct messages in four phases: with a few crashes, to legacy peers, to unknown ids, and with 10% frame loss.
/// </summary>
internal static class DirectMessageScenario
{
    private const double MinAcknowledgedShare = 0.999;
    // A legacy peer occasionally loses its links and is slow to find new ones.
    private const double MinLegacyArrivedShare = 0.95;
    private const double CrashShare = 0.03;
    private const double Loss = 0.1;
    private const int MessagesToUnknown = 20;
    private const int MinPairs = 200;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SendWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        AcknowledgedArrived watch = scenario.Watch(new AcknowledgedArrived(scenario.World, scenario.Findings));
        SimulatedPeer[] native = scenario.AddPeers(arguments.Nodes, "gaming", JoinWithin);
        LegacyPeer[] legacyPeers = [.. Enumerable.Range(0, Math.Max(2, arguments.Nodes / 50)).Select(_ => scenario.AddLegacyPeer("gaming", JoinWithin))];
        scenario.Advance(JoinWithin + ScenarioContext.RecoveryTime);
        // Every peer broadcasts once, so that routes to it are known without a search.
        foreach (Participant peer in scenario.World.Everybody)
            scenario.World.Later(scenario.RandomDelay(JoinWithin), () => scenario.Ledger.Broadcast(peer));
        scenario.Advance(JoinWithin + Slice);

        int pairs = Math.Max(MinPairs, 2 * arguments.Nodes);
        foreach (SimulatedPeer peer in native.Where(_ => scenario.Random.NextDouble() < CrashShare).ToArray())
            scenario.World.Later(scenario.RandomDelay(SendWithin), () => peer.Crash(noticed: scenario.Random.Next(2) == 0));
        Phase lossless = Send(scenario, watch, pairs, () => Pair(scenario, native));
        int[] hops = [.. watch.Hops.Order()];
        SimulatedPeer[] left = [.. native.Where(peer => peer.IsUp)];
        scenario.Expect(
            nameof(AcknowledgedArrived), lossless.Share >= MinAcknowledgedShare,
            $"{lossless.Acknowledged} of {lossless.Survived} direct messages among survivors were acknowledged{lossless.FirstFailure}");

        Phase legacy = Send(scenario, watch, 5 * legacyPeers.Length, () => (scenario.Pick(left), scenario.Pick(legacyPeers).Id));
        scenario.Expect(
            nameof(AcknowledgedArrived),
            legacy.ArrivedShare >= MinLegacyArrivedShare,
            $"{legacy.Messages.Count(message => message.Arrivals == 1)} of {legacy.Messages.Count} direct messages to legacy peers arrived");

        Phase unknown = Send(scenario, watch, MessagesToUnknown, () => (scenario.Pick(left), UnknownId(scenario)));
        scenario.Expect(
            nameof(AcknowledgedArrived), unknown.Messages.All(message => message.Error == MeshErrors.UnknownPeer),
            "a direct message to an unknown id did not fail with unknown_peer");

        int losslessHops = watch.Hops.Count;
        scenario.World.Loss = Loss;
        Phase lossy = Send(scenario, watch, pairs, () => Pair(scenario, left));
        scenario.World.Loss = 0;
        return scenario.Result(
            ("pairs", lossless.Survived),
            ("acknowledgedShare", Math.Round(lossless.Share, 5)),
            ("arrivedShare", Math.Round(lossless.ArrivedShare, 5)),
            ("hopsMean", Math.Round(hops.Average(), 2)),
            ("hopsP99", hops[hops.Length * 99 / 100]),
            ("retriesPerMessage", lossless.Retries),
            ("framesPerMessage", lossless.Frames),
            ("bytesPerMessage", lossless.Bytes),
            ("lossyPairs", lossy.Survived),
            ("lossyAcknowledgedShare", Math.Round(lossy.Share, 5)),
            ("lossyHopsMean", Math.Round(watch.Hops.Skip(losslessHops).Average(), 2)),
            ("lossyRetriesPerMessage", lossy.Retries),
            ("lossyFramesPerMessage", lossy.Frames),
            ("toForeign", legacy.Survived),
            ("foreignArrivedShare", Math.Round(legacy.ArrivedShare, 5)),
            ("framesPerUnknownPeer", unknown.Frames),
            ("searches", Total(scenario, RoutingEvent.SearchSent)),
            ("waysChanged", Total(scenario, RoutingEvent.WayChanged)),
            ("routesMissed", Total(scenario, RoutingEvent.RouteMissed)));
    }

    private static Phase Send(ScenarioContext scenario, AcknowledgedArrived watch, int count, Func<(SimulatedPeer, PeerId)> pick)
    {
        int first = watch.All.Count;
        long frames = watch.Frames;
        long bytes = watch.Bytes;
        long retries = Total(scenario, RoutingEvent.DirectRetried);
        TimeSpan within = count < MinPairs ? SendWithin / 6 : SendWithin;
        for (var i = 0; i < count; i++)
        {
            scenario.World.Later(scenario.RandomDelay(within), () =>
            {
                (SimulatedPeer sender, PeerId to) = pick();
                watch.Send(sender, to);
            });
        }

        MeshSettings settings = MeshSettings.Parse(scenario.World.System.Settings.Config, new());
        scenario.Advance(within + settings.Router.AcknowledgeTimeout + (2 * Slice));
        DirectMessage[] messages = [.. watch.All.Skip(first)];
        watch.CheckAnswers(messages);
        double sent = Math.Max(1, messages.Length);
        return new(
            messages,
            Math.Round((watch.Frames - frames) / sent, 1),
            Math.Round((watch.Bytes - bytes) / sent),
            Math.Round((Total(scenario, RoutingEvent.DirectRetried) - retries) / sent, 3));
    }

    private static (SimulatedPeer Sender, PeerId To) Pair(ScenarioContext scenario, SimulatedPeer[] among)
    {
        SimulatedPeer[] up = [.. among.Where(peer => peer.IsUp)];
        SimulatedPeer sender = scenario.Pick(up), target = scenario.Pick(up);
        return sender == target ? Pair(scenario, among) : (sender, target.Id);
    }

    private static PeerId UnknownId(ScenarioContext scenario)
    {
        var bytes = new byte[PeerId.ByteLength];
        scenario.Random.NextBytes(bytes);
        return PeerId.FromBytes(bytes);
    }

    private static long Total(ScenarioContext scenario, RoutingEvent what) => scenario.World.Peers.Sum(peer => peer.Counters.Routing.Of(what));

    private sealed record Phase(IReadOnlyList<DirectMessage> Messages, double Frames, double Bytes, double Retries)
    {
        private DirectMessage[] Survivors { get; } = [.. Messages.Where(message => message.BothSurvived)];

        public int Survived => Survivors.Length;

        public int Acknowledged => Survivors.Count(message => message.IsAcknowledged);

        public string FirstFailure => Survivors.FirstOrDefault(message => !message.IsAcknowledged) is { } first
            ? $"; '{first.Text}' from {first.Sender.Id} to {first.To} at {first.At:HH:mm:ss.fff} arrived {first.Arrivals} times ({first.Error})"
            : "";

        public double Share => Acknowledged / (double)Math.Max(1, Survived);

        public double ArrivedShare => Survivors.Count(message => message.Arrivals == 1) / (double)Math.Max(1, Survived);
    }
}
