using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench;

/// <summary>Runs one benchmark, handles stop signals, and returns the exit code of <c>pigeon bench</c>.</summary>
internal static class BenchVerb
{
    public static async Task<int> RunAsync(Benchmark benchmark, BenchArguments arguments, CliEnvironment env)
    {
        using StopSignals signals = new(env.Time);
        BenchView view = new(env, arguments.Json);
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
            // At a terminal, Ctrl+C also ends the child processes, and their exit may be noticed before the signal.
            return signals.ExitCode ?? throw new CliException(ExitCodes.Failed, $"pigeon bench: {broken.Message}", broken);
        }

        view.End(benchmark.Options.Contains(Benchmark.SecondsOption) ? arguments.Seconds : null);
        return view.Passed ? ExitCodes.Success : ExitCodes.CheckFailed;
    }
}
