using System.Globalization;
using PeerPigeon.Simulation;
using PeerPigeon.TestKit;

namespace PeerPigeon.Cli.Sim;

/// <summary>Runs a built-in scenario for several seeds, one per processor, and yields the results in seed order.</summary>
internal static class SimSeeds
{
    /// <summary>Yields the result of each seed, with its trace if one was requested.</summary>
    /// <param name="passed">Receives the elapsed virtual time of every seed. It may be called on any thread.</param>
    /// <param name="stop">Cancels the run. Seeds in progress end without a result.</param>
    public static IEnumerable<SimSeed> Run(SimArguments arguments, Action<TimeSpan> passed, CancellationToken stop)
    {
        IEnumerable<ulong> seeds = SeedRuns.Range(arguments.FirstSeed, arguments.Seeds);
        return SeedRuns.Run(seeds, Environment.ProcessorCount, seed => RunOne(arguments, seed, passed, stop))
            .TakeWhile(result => result is not null).OfType<SimSeed>();
    }

    private static SimSeed? RunOne(SimArguments arguments, ulong seed, Action<TimeSpan> passed, CancellationToken stop)
    {
        using StringWriter lines = new(CultureInfo.InvariantCulture) { NewLine = "\n" };
        using SimulationTrace trace = new(arguments.Trace ? lines : null);
        ScenarioArguments run = new(arguments.Nodes, seed, arguments.MaxPeers, arguments.Plan)
        {
            Threads = Math.Max(1, Environment.ProcessorCount / arguments.Seeds),
            Passed = time =>
            {
                stop.ThrowIfCancellationRequested();
                passed(time);
            },
        };
        try
        {
            stop.ThrowIfCancellationRequested();
            return new SimSeed(seed, arguments.Scenario.Run(run, trace), lines.ToString());
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }
}

internal sealed record SimSeed(ulong Seed, ScenarioResult Result, string Trace);
