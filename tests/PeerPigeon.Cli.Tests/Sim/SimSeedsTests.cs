using PeerPigeon.Cli.Sim;
using PeerPigeon.Simulation;

namespace PeerPigeon.Cli.Tests.Sim;

public sealed class SimSeedsTests
{
    private static SimArguments Mesh(int seeds) =>
        new(Scenario.All.Single(scenario => scenario.Name == "mesh"), Nodes: 4, FirstSeed: 1, seeds, MaxPeers: 3, Trace: false, Json: false);

    [Fact]
    public void Progress_callback_receives_all_simulated_time()
    {
        long ticks = 0;
        double simulated = 0;
        foreach ((_, ScenarioResult result, _) in SimSeeds.Run(
            Mesh(seeds: 3), time => Interlocked.Add(ref ticks, time.Ticks), CancellationToken.None))
            simulated += result.SimulatedSeconds;

        Assert.True(simulated > 0);
        Assert.Equal(simulated, TimeSpan.FromTicks(ticks).TotalSeconds, precision: 6);
    }

    [Fact]
    public void Cancellation_also_stops_running_seeds()
    {
        using CancellationTokenSource stop = new();
        List<ulong> ended = [];
        foreach ((ulong seed, _, _) in SimSeeds.Run(Mesh(seeds: 100), _ => stop.Cancel(), stop.Token))
            ended.Add(seed);

        Assert.Empty(ended);
    }
}
