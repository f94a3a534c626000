using PeerPigeon.Core;

namespace PeerPigeon.Simulation;

/// <summary>Scenarios that exercise a fallback to the global network and the return home, each under different conditions.</summary>
internal static class FallbackScenarios
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(90);

    /// <summary>One peer of each pair crashes or leaves, and later comes back.</summary>
    public static ScenarioResult Fallback(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            Depart(scenario, leaver);
        scenario.ExpectAway(pairs, WaitLimit, pairs.Stayers);
        scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(10), pairs.Stayers);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            scenario.World.Later(scenario.RandomDelay(TimeSpan.FromSeconds(20)), leaver.Join);
        scenario.ExpectHome(pairs, WaitLimit, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(pairs.All.Count);
        return scenario.Result();
    }

    /// <summary>The pairs cannot link for a while: both fall back, and both come home once they can.</summary>
    public static ScenarioResult BothFellBack(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        List<IDisposable> cuts = [.. pairs.All.Select(pair => scenario.World.Partition([pair.Stayer], [pair.Leaver]))];
        TimeSpan timeout = TimeSpan.FromSeconds(150);
        scenario.ExpectAway(pairs, timeout, pairs.Stayers, both: true);
        cuts.ForEach(cut => cut.Dispose());
        TimeSpan home = FallbackReturned.UnreachableMemory + WaitLimit;
        scenario.ExpectHome(pairs, home, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(2 * pairs.All.Count);
        return scenario.Result();
    }

    /// <summary>
    /// The partner returns after the fallback was decided but before a link in the global network opens, so the fallback is cancelled.
    /// </summary>
    public static ScenarioResult CalledOff(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        using IDisposable cut = scenario.World.Partition([.. pairs.Stayers, .. pairs.Leavers], [.. pairs.Residents]);
        foreach ((SimulatedPeer stayer, SimulatedPeer leaver) in pairs.All)
        {
            leaver.Leave();
            scenario.Expect(
                nameof(FallbackEntered),
                scenario.AdvanceUntil(() => stayer.Phase == FallbackPhase.Fallback, WaitLimit, pairs.Stayers),
                $"{stayer.Id} has been alone at home for {WaitLimit.TotalSeconds} s");
            scenario.World.Later(scenario.RandomDelay(TimeSpan.FromSeconds(5)), leaver.Join);
            scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(30), pairs.Stayers);
        }

        scenario.Expect(nameof(FallbackEntered), scenario.Fallbacks == 0, $"{scenario.Fallbacks} fallbacks completed although the other member had returned");
        scenario.ExpectHome(pairs, WaitLimit, pairs.Stayers);
        return scenario.Result();
    }

    /// <summary>The partner is present at the hub but no link to it can be opened, so it does not count as a member.</summary>
    public static ScenarioResult Unreachable(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        foreach ((SimulatedPeer stayer, SimulatedPeer leaver) in pairs.All)
        {
            scenario.World.Forbid(stayer, leaver);
            leaver.Crash();
            scenario.World.Later(scenario.RandomDelay(TimeSpan.FromSeconds(10)), () =>
            {
                leaver.Join();
                leaver.AllowFallback(false);
            });
        }

        TimeSpan timeout = TimeSpan.FromSeconds(150);
        scenario.ExpectAway(pairs, timeout, pairs.Stayers);
        foreach ((SimulatedPeer stayer, SimulatedPeer leaver) in pairs.All)
            scenario.World.Permit(stayer, leaver);
        TimeSpan home = FallbackReturned.UnreachableMemory + WaitLimit;
        scenario.ExpectHome(pairs, home, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(pairs.All.Count);
        return scenario.Result();
    }

    /// <summary>
    /// Fallback is disallowed while peers are in the global network, which closes their links there. Once it is allowed, they fall back again.
    /// </summary>
    public static ScenarioResult Disallow(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            Depart(scenario, leaver);
        scenario.ExpectAway(pairs, WaitLimit, pairs.Stayers);
        foreach (SimulatedPeer stayer in pairs.Stayers)
        {
            scenario.AdvanceWithTraffic(scenario.RandomDelay(TimeSpan.FromSeconds(3)), [stayer]);
            stayer.AllowFallback(false);
        }

        scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(40), pairs.Stayers);
        scenario.Expect(
            nameof(StatusTruthful),
            pairs.Stayers.All(peer => !peer.Mesh.IsUsingGlobalFallback && peer.Links.Count == 0),
            "a peer is still in the global network after fallback was disabled");
        foreach (SimulatedPeer stayer in pairs.Stayers)
            stayer.AllowFallback(true);
        scenario.ExpectAway(pairs, WaitLimit, pairs.Stayers);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Join();
        scenario.ExpectHome(pairs, WaitLimit, pairs.Stayers);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(pairs.All.Count);
        return scenario.Result();
    }

    /// <summary>
    /// Strict peers are alone for more than a minute while other peers fall back. No trace of them may appear in the global network.
    /// </summary>
    public static ScenarioResult Strict(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        SimulatedPeer[] strict = [.. Enumerable.Range(0, 3).Select(number => scenario.AddPeer($"strict{number}", TimeSpan.FromSeconds(5), strict: true))];
        var pairs = new Pairs(scenario);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            Depart(scenario, leaver);
        scenario.AdvanceUntil(() => pairs.AllAway, WaitLimit, [.. strict, .. pairs.Stayers]);
        scenario.AdvanceWithTraffic(TimeSpan.FromSeconds(60), [.. strict, .. pairs.Stayers]);
        strict[0].Crash();
        strict[1].CutHub();
        scenario.Advance(TimeSpan.FromSeconds(5));
        strict[0].Join();
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Join();
        scenario.AdvanceUntil(() => pairs.AllHome, WaitLimit, [.. strict, .. pairs.Stayers]);
        SimulatedPeer friend = scenario.AddPeer("strict2", TimeSpan.Zero, strict: true);
        scenario.CheckRecovery();
        scenario.Expect("NobodyIsolated", friend.HasLink(friend.Home), "two strict peers of one home are not linked");
        scenario.ExpectRoundTrips(pairs.All.Count);
        return scenario.Result();
    }

    private static void Depart(ScenarioContext scenario, SimulatedPeer leaver) =>
        scenario.World.Later(scenario.RandomDelay(TimeSpan.FromSeconds(20)), () =>
    {
        switch (scenario.Random.Next(3))
        {
            case 0:
                leaver.Leave();
                break;
            case 1:
                leaver.Crash();
                break;
            default:
                leaver.Crash(noticed: leaver.Hub.IsOurs && scenario.Random.Next(2) == 0);
                break;
        }
    });
}
