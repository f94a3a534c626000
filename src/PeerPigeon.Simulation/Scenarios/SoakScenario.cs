using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario that combines everything: fallbacks and returns, strict peers, native and legacy hubs, legacy peers, and every kind of fault.
/// </summary>
internal static class SoakScenario
{
    private static readonly TimeSpan MinDuration = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Faults = TimeSpan.FromSeconds(400);

    /// <summary>Only one seed in this many runs the DHT workload, because it costs as much as all the rest.</summary>
    private const int RecordsEvery = 8;

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        bool hasRecords = arguments.Seed % RecordsEvery == RecordsEvery - 1;
        using var scenario = new ScenarioContext(arguments, trace, hasRecords ? SoakRecords.Settings : null) { BroadcastProbability = 0.3 };
        var participants = new SoakParticipants(scenario);
        var faults = new SoakFaults(scenario, participants);
        faults.Schedule(scenario.World.Now + Faults);
        SoakRecords? records = hasRecords ? new(scenario, participants) : null;
        records?.Schedule(scenario.World.Now + Faults);
        scenario.AdvanceWithTraffic(Faults, participants.Senders);
        faults.End();
        scenario.CheckRecovery();

        // A peer that was unreachable is ignored for minutes, so the return home may take that long.
        TimeSpan home = FallbackReturned.UnreachableMemory + TimeSpan.FromMinutes(3);
        scenario.Expect(
            nameof(FallbackReturned),
            scenario.AdvanceUntil(() => participants.AllHome, home, participants.Senders),
            $"a peer whose home has other members did not return within {home.TotalSeconds} s after the last fault");
        records?.End();
        if (scenario.Elapsed < MinDuration)
            scenario.AdvanceWithTraffic(MinDuration - scenario.Elapsed, participants.Senders);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(2);
        foreach ((string kind, long count) in faults.Totals)
            scenario.Expect("Totals", count > 0, string.Create(CultureInfo.InvariantCulture, $"no fault of the kind {kind} in the whole run"));
        return scenario.Result([.. faults.Totals.Select(total => (total.Kind, (double)total.Count)), ("writersCutOff", records?.CutOff ?? 0)]);
    }
}

/// <summary>Creates and holds the peers and the legacy hub of a soak run.</summary>
internal sealed class SoakParticipants
{
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(10);

    public SoakParticipants(ScenarioContext scenario)
    {
        int nodes = scenario.Nodes;
        LegacyHub = scenario.World.AddLegacyHub("foreign");
        LegacyPeers =
        [
            .. Many(Math.Max(1, nodes / 15), _ => scenario.AddLegacyPeer("global", JoinWithin)),
            .. Many(Math.Max(1, nodes / 15), _ => scenario.AddLegacyPeer("team", JoinWithin)),
            .. Many(Math.Max(1, nodes / 15), _ => scenario.AddLegacyPeer("global", JoinWithin, LegacyHub)),
        ];
        Strict = [.. Many(2, number => scenario.AddPeer(string.Create(CultureInfo.InvariantCulture, $"strict{number}"), JoinWithin, strict: true))];
        Team = scenario.AddPeers(Math.Max(3, nodes / 5), "team", JoinWithin);
        Residents = scenario.AddPeers(2, "global", JoinWithin, LegacyHub);
        LegacyHubPairs = new(scenario, LegacyHub, nodes: 4, prefix: "far");
        Pairs = new(scenario, nodes: Math.Max(6, nodes - LegacyPeers.Count - Strict.Count - Team.Count - Residents.Count - 4));
        All = scenario.World.Peers;
        Senders = scenario.World.Everybody;
    }

    public SimulatedHub LegacyHub { get; }

    public IReadOnlyList<LegacyPeer> LegacyPeers { get; }

    public IReadOnlyList<SimulatedPeer> Strict { get; }

    public IReadOnlyList<SimulatedPeer> Team { get; }

    public IReadOnlyList<SimulatedPeer> Residents { get; }

    public Pairs Pairs { get; }

    public Pairs LegacyHubPairs { get; }

    public IReadOnlyList<SimulatedPeer> All { get; }

    public IReadOnlyList<Participant> Senders { get; }

    public bool AllHome => Pairs.AllHome && LegacyHubPairs.AllHome && Team.All(peer => !peer.Mesh.IsUsingGlobalFallback);

    private static IEnumerable<T> Many<T>(int count, Func<int, T> make) => Enumerable.Range(0, count).Select(make);
}
