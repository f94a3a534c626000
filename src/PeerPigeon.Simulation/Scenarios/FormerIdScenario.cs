using PeerPigeon.Core;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which a peer restarts under a new id while the hub still holds its old session. It must not count that session as a member.
/// </summary>
internal static class FormerIdScenario
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(90);

    // The hub drops a vanished session after three keep-alives of 30 s.
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(60);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        var pairs = new Pairs(scenario);
        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Leave();
        scenario.ExpectAway(pairs, WaitLimit, pairs.Stayers);

        foreach (SimulatedPeer stayer in pairs.Stayers)
            stayer.Crash(noticed: false);
        SimulatedPeer[] renamed = [
            .. pairs.Stayers.Select(stayer =>
                scenario.AddPeer(stayer.Home.Value[Wire.NetworkPrefix.Length..], TimeSpan.FromSeconds(2), former: stayer))];
        // Wait for the decision, not for the first link in the global network: the old sessions are introduced there too, and offers to them time
        // out.
        bool left = scenario.AdvanceUntil(() => renamed.All(peer => peer.Phase == FallbackPhase.Fallback), TimeSpan.FromSeconds(20), renamed);
        scenario.Expect(nameof(FallbackEntered), left, "a peer did not fall back, although the only other member is its own former id");
        scenario.AdvanceUntil(() => renamed.All(peer => peer.Mesh.IsUsingGlobalFallback), WaitLimit, renamed);
        var came = false;
        scenario.AdvanceUntil(() => came |= !renamed.All(peer => peer.Mesh.IsUsingGlobalFallback), Remembered, renamed);
        scenario.Expect(nameof(FallbackReturned), !left || !came, "a peer returned home, although the only other member is its own former id");

        foreach (SimulatedPeer leaver in pairs.Leavers)
            leaver.Join();
        bool home = scenario.AdvanceUntil(() => renamed.All(peer => !peer.Mesh.IsUsingGlobalFallback && peer.HasLink(peer.Home)), WaitLimit, renamed);
        scenario.Expect(nameof(FallbackReturned), home, $"a peer did not return within {WaitLimit.TotalSeconds} s after its partner rejoined");
        scenario.Advance(WaitLimit);
        scenario.CheckRecovery();
        scenario.ExpectRoundTrips(pairs.All.Count);
        return scenario.Result();
    }
}
