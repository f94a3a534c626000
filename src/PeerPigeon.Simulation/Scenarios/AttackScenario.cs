using System.Collections.Immutable;
using System.Globalization;
using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation;

/// <summary>Scenario in which adversaries attack a network for two minutes while the honest peers keep sending messages.</summary>
internal static class AttackScenario
{
    /// <summary>Time from the start of an attack by which the honest peers must be, and stay, connected through honest links.</summary>
    private static readonly TimeSpan RestoredWithin = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(25);
    private const double MinDelivery = 0.99;

    /// <summary>One direct message per second is sent for this many honest peers.</summary>
    private const int PeersPerDirectMessage = 100;

    // Replaces links that deliver no frames, as recommended for a network that expects adversaries.
    private static readonly Config DefensiveConfig = HoconConfig.Parse("peerpigeon.scoring.barren-frames = 8");

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) => Run(arguments, trace, DefensiveConfig);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace, Config? config)
    {
        ImmutableArray<Attack> attacks = [.. Attack.All.Where(attack => arguments.Plan is null || arguments.Plan == attack.Name)];
        return ScenarioResults.Combine([.. attacks.Select(attack => RunAttack(attack, arguments, trace, config))]);
    }

    private static ScenarioResult RunAttack(Attack attack, ScenarioArguments arguments, SimulationTrace trace, Config? config)
    {
        using var scenario = new ScenarioContext(arguments, trace, config);
        NoFalseAcknowledgement direct = scenario.Watch(new NoFalseAcknowledgement(scenario.World, scenario.Findings));
        scenario.Watch(new NoForgeryVerified(scenario.World, scenario.Findings));

        IReadOnlyList<SimulatedPeer> honest;
        AttackSetup setup;
        if (attack.IsFirst)
        {
            setup = new(scenario, arguments.MaxPeers, []) { Expected = arguments.Nodes };
            attack.Begin(setup);
            scenario.Advance(TimeSpan.FromSeconds(10));
            honest = AttackSetup.Populate(scenario, arguments.Nodes);
            scenario.Advance(TimeSpan.FromSeconds(10));
        }
        else
        {
            honest = AttackSetup.Populate(scenario, arguments.Nodes);
            scenario.AdvanceWithTraffic(WarmUp, honest);
            setup = new(scenario, arguments.MaxPeers, honest) { Expected = arguments.Nodes };
            attack.Begin(setup);
        }

        scenario.Watch(new NoImpersonation(scenario.World, scenario.Findings, honest));
        (TimeSpan restored, List<TrackedBroadcast> broadcasts) = RunUnderAttack(
            scenario, attack, honest, attack.AlwaysForwards ? setup.Adversaries : [], direct);
        return Evaluate(scenario, attack, setup, honest, restored, broadcasts, direct);
    }

    private static (TimeSpan Restored, List<TrackedBroadcast> Broadcasts) RunUnderAttack(
        ScenarioContext scenario, Attack attack, IReadOnlyList<SimulatedPeer> honest, IReadOnlyList<Adversary> relays, NoFalseAcknowledgement direct)
    {
        DateTimeOffset began = scenario.World.Now;
        int before = scenario.Ledger.All.Count;
        TimeSpan restored = TimeSpan.Zero;
        while (scenario.World.Now - began < Duration)
        {
            scenario.BroadcastFromAny(honest);
            // The rate of direct messages grows with the size of the network.
            for (var i = 0; attack.HasDirectMessages && i < Math.Max(1, honest.Count / PeersPerDirectMessage); i++)
            {
                SimulatedPeer from = scenario.Pick(honest);
                direct.Send(from, scenario.Pick([.. honest.Where(peer => peer != from)]));
            }

            scenario.Advance(TimeSpan.FromSeconds(1));
            if (!IsConnected(honest, relays))
                restored = scenario.World.Now - began;
        }

        scenario.Advance(Grace);
        return (restored, [.. scenario.Ledger.All.Skip(before)]);
    }

    private static ScenarioResult Evaluate(
        ScenarioContext scenario, Attack attack, AttackSetup setup, IReadOnlyList<SimulatedPeer> honest,
        TimeSpan restored, List<TrackedBroadcast> broadcasts, NoFalseAcknowledgement direct)
    {
        long pairs = broadcasts.Count * (long)(honest.Count - 1), reached = broadcasts.Sum(broadcast => (long)broadcast.Reached.Count);
        double delivery = reached / (double)pairs;
        bool isEclipse = attack.Name == "eclipse";
        double toTarget = isEclipse
            ? broadcasts.Count(broadcast =>
                broadcast.Sender == setup.Target || broadcast.Reached.Contains(setup.Target.Id)) / (double)broadcasts.Count
            : 1;
        double worst = Math.Min(delivery, toTarget);
        scenario.Expect(
            "HonestDelivery", worst >= MinDelivery,
            string.Create(CultureInfo.InvariantCulture, $"{attack.Name}: the delivery ratio between honest peers is {worst:0.00000}, below {MinDelivery}"));
        scenario.Expect(
            "HonestMeshRestored", restored <= RestoredWithin,
            string.Create(
                CultureInfo.InvariantCulture, $"{attack.Name}: the honest peers are still partitioned {restored.TotalSeconds} s after the attack began"));
        if (attack.HasDirectMessages)
        {
            double acknowledged = direct.Acknowledged / (double)direct.Sent;
            scenario.Expect(
                "HonestDelivery", acknowledged >= MinDelivery,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{attack.Name}: the share of acknowledged direct messages is {acknowledged:0.00000}, below {MinDelivery}"));
        }

        int links = honest.Sum(peer => peer.Links.Count), hostile = honest.Sum(peer => peer.Links.Count(link => link.RemotePeer is Adversary));
        List<(string, double)> measures =
        [
            ($"{attack.Name}.delivery", Math.Round(delivery, 6)),
            ($"{attack.Name}.restoredAfter", restored.TotalSeconds),
            ($"{attack.Name}.offersPerHonestPeer", Math.Round(setup.Adversaries.Sum(adversary => adversary.Offers) / (double)honest.Count, 2)),
            ($"{attack.Name}.hostileLinkShare", Math.Round(hostile / (double)Math.Max(1, links), 4)),
            ($"{attack.Name}.barrenClosed", honest.Sum(peer => peer.Counters.BarrenLinks)),
            ($"{attack.Name}.adversariesRefused", scenario.Refused.Adversaries),
            ($"{attack.Name}.honestRefused", scenario.Refused.Honest),
        ];
        if (isEclipse)
            measures.Add(($"{attack.Name}.targetDelivery", Math.Round(toTarget, 6)));
        if (attack.HasDirectMessages)
            measures.Add(($"{attack.Name}.directAcknowledged", Math.Round(direct.Acknowledged / (double)direct.Sent, 6)));
        return scenario.Result([.. measures]);
    }

    // Counts only links between honest peers, and links of adversaries that forward everything.
    private static bool IsConnected(IReadOnlyList<SimulatedPeer> honest, IReadOnlyList<Adversary> relays) =>
        Connectivity.ReachedFrom(honest[0], [.. honest, .. relays]).IsSupersetOf(honest);
}
