using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation;

/// <summary>Scenario with two networks and three bridges between them: two with valid grants, and one with grants made from wrong secrets.</summary>
internal static class BridgeScenario
{
    // These names lack the prefix that the leak checker searches for, because a bridge rightly reveals one network's name to the other.
    private const string Alpha = "alpha", Beta = "beta";

    private const string Grants = "peerpigeon.bridge.secrets { alpha = \"the secret of alpha\", beta = \"the secret of beta\" }";
    private const string Forged = "peerpigeon.bridge.secrets { alpha = \"not the secret of alpha\", beta = \"not the secret of beta\" }";
    private const int Rounds = 20;
    private const int Flood = 200;

    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Arrive = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(2);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace, HoconConfig.Parse(Grants));
        BridgedOnce checker = scenario.Watch(new BridgedOnce(scenario.World, scenario.Findings, Alpha, Beta));
        SimulatedPeer[] members = [
            .. Enumerable.Range(0, Math.Max(4, arguments.Nodes)).Select(number => Join(scenario, number % 2 == 0 ? Alpha : Beta))];
        scenario.AddPeers(3, "gamma", JoinWithin);
        Bridge[] bridges = [new(scenario, Grants), new(scenario, Grants), new(scenario, Forged)];
        scenario.Advance(JoinWithin + ScenarioContext.RecoveryTime);
        Connectivity.CheckOneComponent(scenario.World, scenario.Findings);
        foreach (Bridge bridge in bridges)
            bridge.Open();

        for (var round = 0; round < Rounds; round++)
        {
            checker.Broadcast(scenario.Pick(members));
            scenario.Advance(scenario.RandomDelay(TimeSpan.FromSeconds(2)));
            if (round == Rounds / 2)
            {
                // The other bridge keeps working. The crashed peer's network needs some time to reconnect.
                bridges[0].A.Crash();
                scenario.Advance(ScenarioContext.RecoveryTime);
            }
            else if (round == Rounds / 4)
                bridges[1].B.CutHub();
        }

        scenario.Advance(Arrive);
        checker.CheckReached(members);
        scenario.Expect(
            nameof(BridgedOnce), bridges[2].Counters.Of(BridgeVerdict.Relay) > 0,
            "the bridge with forged grants forwarded no message, so their rejection was not tested");
        scenario.Expect(
            nameof(BridgedOnce),
            members.Sum(member => member.Counters.Drops(DropReason.BridgedNotGranted)) > 0,
            "no member rejected the messages of the bridge with forged grants");
        scenario.Expect(
            nameof(BridgedOnce),
            members.All(member => member.Counters.Drops(DropReason.BridgedMalformed) == 0),
            "a bridge forwarded a message back into its network of origin");
        CheckRateLimit(scenario, checker, members, bridges[1]);

        foreach (Bridge bridge in bridges)
            bridge.Close();
        checker.IsClosed = true;
        checker.Broadcast(members[0]);
        checker.Broadcast(members[1]);
        scenario.CheckRecovery();
        return scenario.Result(
            ("relayed", bridges.Sum(bridge => bridge.Counters.Of(BridgeVerdict.Relay))),
            ("backToOrigin", bridges.Sum(bridge => bridge.Counters.Of(BridgeVerdict.BackToOrigin))),
            ("tooFast", bridges.Sum(bridge => bridge.Counters.Of(BridgeVerdict.TooFast))),
            ("notGranted", members.Sum(member => member.Counters.Drops(DropReason.BridgedNotGranted))),
            ("repeated", members.Sum(member => member.Counters.Drops(DropReason.BridgedRepeated))));
    }

    private static void CheckRateLimit(ScenarioContext scenario, BridgedOnce checker, SimulatedPeer[] members, Bridge bridge)
    {
        BridgeRules rules = bridge.Rules;
        scenario.Advance(TimeSpan.FromSeconds(Math.Ceiling(rules.Burst / (double)rules.MessagesPerSecond)));
        long before = bridge.Counters.Of(BridgeVerdict.Relay), refused = bridge.Counters.Of(BridgeVerdict.TooFast);
        for (var i = 0; i < Flood; i++)
            checker.Broadcast(members[0]);
        scenario.Advance(RateWindow);
        double most = rules.Burst + (rules.MessagesPerSecond * RateWindow.TotalSeconds);
        long relayed = bridge.Counters.Of(BridgeVerdict.Relay) - before;
        scenario.Expect(
            nameof(BridgedOnce), relayed <= most && relayed > 0, $"the bridge forwarded {relayed} messages of a burst of {Flood}; expected 1 to {most}");
        scenario.Expect(nameof(BridgedOnce), bridge.Counters.Of(BridgeVerdict.TooFast) > refused, "the rate limit dropped no message of a burst");
    }

    private static SimulatedPeer Join(ScenarioContext scenario, string network) =>
        scenario.World.Add(new MeshOptions { NetworkName = network, AllowGlobalFallback = false, Unlisted = true }, scenario.RandomDelay(JoinWithin));

    private sealed class Bridge(ScenarioContext scenario, string secrets)
    {
        private readonly BridgeSettings _settings = BridgeSettings.Parse(HoconConfig.Parse(secrets));
        private IActorRef _actor = ActorRefs.Nobody;

        public SimulatedPeer A { get; } = Join(scenario, Alpha);

        public SimulatedPeer B { get; } = Join(scenario, Beta);

        public BridgeCounters Counters { get; } = new();

        public BridgeRules Rules { get; private set; } = null!;

        public void Open()
        {
            BridgeSide a = Side(A), b = Side(B);
            Rules = _settings.For(a.End, b.End, scenario.World.Now).Rules;
            _actor = scenario.World.System.ActorOf(BridgeActor.Props(a, b, _settings, Counters));
            scenario.World.Settle();
        }

        public void Close()
        {
            _actor.Tell(PoisonPill.Instance);
            scenario.World.Settle();
        }

        private BridgeSide Side(SimulatedPeer peer) => scenario.World.Runtime.Run(() => BridgeSide.OfAsync(peer.Mesh), TimeSpan.FromSeconds(1));
    }
}
