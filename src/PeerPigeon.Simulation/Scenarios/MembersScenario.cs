
namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which members join in a burst and singly, are partitioned, crash, vanish and leave. In the end all member lists must be correct.
/// </summary>
internal static class MembersScenario
{
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Settled = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Measured = TimeSpan.FromMinutes(20);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        MemberBytes bytes = scenario.Watch(new MemberBytes());
        SimulatedPeer[] all = scenario.AddPeers(arguments.Nodes, "gaming", JoinWithin);
        scenario.AddLegacyPeer("gaming", JoinWithin);
        scenario.Advance(JoinWithin + TimeSpan.FromSeconds(60));
        scenario.Members.CheckViews(TimeSpan.FromSeconds(30));

        SimulatedPeer late = scenario.AddPeer("gaming", TimeSpan.Zero);
        scenario.Advance(TimeSpan.FromSeconds(40));
        scenario.Members.CheckViews(TimeSpan.FromSeconds(30));

        using (scenario.World.Partition([.. all.Take(arguments.Nodes / 2)]))
            scenario.Advance(TimeSpan.FromMinutes(3));
        scenario.Advance(Settled);
        scenario.Members.CheckViews(Settled);

        // If a peer lost all its links before it crashed, no neighbour notices. It is removed when its lease expires.
        Leave(scenario, all, arguments.Nodes / 3);
        scenario.Advance(scenario.Members.MaxStaleLimit);
        scenario.Members.CheckViews(scenario.Members.MaxStaleLimit);
        SimulatedPeer[] here = [.. all.Append(late).Where(peer => peer.IsUp)];
        int[] estimates = [.. here.Select(peer => peer.Mesh.GetMembers().Estimate).Order()];

        bytes.Begin(scenario.World.Now);
        scenario.Advance(Measured);
        scenario.CheckRecovery();
        return scenario.Result(
            ("members", here.Length),
            ("estimateLeast", estimates[0]),
            ("estimateMedian", estimates[estimates.Length / 2]),
            ("estimateMost", estimates[^1]),
            ("membershipBytesPerSecond", Math.Round(bytes.PerSecond(scenario.World.Now) / here.Length, 1)));
    }

    // A third says goodbye, a third crashes, and a third vanishes without the hub noticing.
    private static void Leave(ScenarioContext scenario, SimulatedPeer[] all, int count)
    {
        for (var i = 0; i < count; i++)
        {
            if (i % 3 == 0)
                all[i].Leave();
            else
                all[i].Crash(noticed: i % 3 == 1);
            scenario.Advance(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Counts the bytes of received membership frames, including their envelopes.</summary>
    private sealed class MemberBytes : WorldObserver
    {
        private DateTimeOffset _since;
        private long _bytes;

        public void Begin(DateTimeOffset now)
        {
            _since = now;
            _bytes = 0;
        }

        public double PerSecond(DateTimeOffset now) => _bytes / (now - _since).TotalSeconds;

        public override void LinkArrived(in ObservedFrame observed)
        {
            ReadOnlySpan<byte> head = observed.Payload.Span[..Math.Min(observed.Payload.Length, 120)];
            if (head.IndexOf("\"pigeon-member\""u8) >= 0
                || head.IndexOf("\"kind\":\"members\""u8) >= 0 || head.IndexOf("\"kind\":\"announcements\""u8) >= 0)
                _bytes += observed.Payload.Length;
        }
    }
}
