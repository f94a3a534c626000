namespace PeerPigeon.Simulation;

/// <summary>Scenario in which a network forms, stays connected and gossips, while a second network on the same hub sees none of it.</summary>
internal static class MeshScenario
{
    private const int Bystanders = 3;
    private const int Broadcasts = 10;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        scenario.AddPeers(arguments.Nodes, "gaming", JoinWithin);
        scenario.AddPeers(Bystanders, "work", JoinWithin);
        scenario.Advance(JoinWithin);
        scenario.CheckRecovery();

        SimulatedPeer[] members = [.. scenario.World.Peers.Take(arguments.Nodes)];
        long forwarded = members.Sum(peer => peer.Counters.Forwarded);
        for (var i = 0; i < Broadcasts; i++)
            scenario.Ledger.Broadcast(scenario.Pick(members));
        scenario.Advance(TimeSpan.FromSeconds(1));
        return scenario.Result(
            ("meanLinks", Math.Round(members.Average(peer => peer.Mesh.GetStatus().ConnectedCount), 3)),
            ("mostLinks", members.Max(peer => peer.Mesh.GetStatus().ConnectedCount)),
            ("forwardsPerBroadcast", Math.Round((members.Sum(peer => peer.Counters.Forwarded) - forwarded) / (double)Broadcasts, 1)));
    }
}
