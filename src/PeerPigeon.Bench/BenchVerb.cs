using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench;

/// <summary>Runs one benchmark from its first line to its exit code.</summary>
internal static class BenchVerb
{
    public static async Task<int> RunAsync(Benchmark benchmark, BenchArguments arguments, Surroundings around)
    {
        using StopSignals signals = new(around.Time);
        BenchView view = new(around, arguments.Json);
        view.Begin(benchmark.Subject);
        try
        {
            await benchmark.RunAsync(arguments, view, signals.Stopping);
        }
        catch (OperationCanceledException) when (signals.ExitCode is not null)
        {
            return signals.ExitCode.Value;
        }
        catch (Exception broken) when (broken is IOException or TimeoutException)
        {
            // At a terminal Ctrl+C ends the other processes too, and their end may be noticed first.
            return signals.ExitCode ?? throw new CliException(ExitCodes.Failed, $"pigeon bench: {broken.Message}", broken);
        }

        view.End(benchmark.Options.Contains(Benchmark.SecondsOption) ? arguments.Seconds : null);
        return view.Held ? ExitCodes.Done : ExitCodes.DidNotHold;
    }
}
