using System.Globalization;
using System.Runtime.CompilerServices;
using PeerPigeon.Simulation;

namespace PeerPigeon.Cli.Sim;

/// <summary>Runs a scenario for several seeds in parallel, one per processor, and yields the results in seed order.</summary>
internal static class SimSeeds
{
    private const int AheadPerProcessor = 4;

    /// <summary>Yields the result of each seed, with its trace if one was requested.</summary>
    /// <param name="arguments">The scenario and its seeds.</param>
    /// <param name="passed">Receives the elapsed virtual time of every seed. It may be called on any thread.</param>
    /// <param name="stop">Cancels the run. Seeds in progress end without a result.</param>
    public static async IAsyncEnumerable<(ulong Seed, ScenarioResult Result, string Trace)> RunAsync(
        SimArguments arguments, Action<TimeSpan> passed, [EnumeratorCancellation] CancellationToken stop)
    {
        using SemaphoreSlim processors = new(Environment.ProcessorCount);
        Queue<(ulong Seed, Task<(ScenarioResult Result, string Trace)> Run)> ahead = new();
        for (var i = 0; i < arguments.Seeds || ahead.Count > 0;)
        {
            while (i < arguments.Seeds && ahead.Count < AheadPerProcessor * Environment.ProcessorCount)
            {
                ulong seed = arguments.FirstSeed + (ulong)i++;
                ahead.Enqueue((seed, Task.Run(() => RunOneAsync(arguments, seed, passed, processors, stop), CancellationToken.None)));
            }

            (ulong first, Task<(ScenarioResult Result, string Trace)> run) = ahead.Dequeue();
            (ScenarioResult Result, string Trace) done;
            try
            {
                done = await run;
            }
            catch (OperationCanceledException)
            {
                await Task.WhenAll(ahead.Select(left => left.Run)).ContinueWith(static _ => { }, TaskScheduler.Default);
                yield break;
            }

            yield return (first, done.Result, done.Trace);
        }
    }

    private static async Task<(ScenarioResult Result, string Trace)> RunOneAsync(
        SimArguments arguments, ulong seed, Action<TimeSpan> passed, SemaphoreSlim processors, CancellationToken stop)
    {
        await processors.WaitAsync(stop);
        try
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
            return (arguments.Scenario.Run(run, trace), lines.ToString());
        }
        finally
        {
            processors.Release();
        }
    }
}
