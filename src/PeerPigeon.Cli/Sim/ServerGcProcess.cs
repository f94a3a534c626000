using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Sim;

/// <summary>Runs a large simulation in a child process that uses the server garbage collector.</summary>
/// <remarks>
/// The simulation changes its whole heap constantly, so each collection scans most of it. The child collects rarely and on all processors. A new
/// process is needed because the collector is chosen at startup.
/// </remarks>
internal static class ServerGcProcess
{
    private const int MinNodes = 1000;
    private const string Collector = "DOTNET_gcServer";
    private const long Allocated = 1L << 30;        // between two collections
    private const long MinMemoryBytes = 4 * Allocated;
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Whether this machine has the processors and the memory for it.</summary>
    public static bool HasRoom => Environment.ProcessorCount > 1 && GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >= MinMemoryBytes;

    /// <summary>Whether to use a child process: the run and the machine are large, and the user has not chosen a collector.</summary>
    public static bool IsFor(SimArguments arguments, CliEnvironment env) =>
        arguments.Nodes >= MinNodes && env.OwnsStreams && env.Variable(Collector) is null && HasRoom;

    /// <summary>Runs the simulation in the child, which inherits the standard streams. Returns its exit code, or null if it did not start.</summary>
    public static async Task<int?> RunAsync(SimArguments arguments, CliEnvironment env)
    {
        ProcessStartInfo start = OwnProgram.With(CommandLineOf(arguments));
        start.RedirectStandardInput = start.RedirectStandardOutput = false;
        start.StandardInputEncoding = start.StandardOutputEncoding = null;
        start.Environment[OwnProgram.Parent] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        start.Environment[Collector] = "1";
        int heaps = Math.Min(Environment.ProcessorCount, 8);
        start.Environment["DOTNET_GCHeapCount"] = heaps.ToString("x", CultureInfo.InvariantCulture);
        start.Environment["DOTNET_GCgen0size"] = (Allocated / heaps).ToString("x", CultureInfo.InvariantCulture);
        start.Environment["DOTNET_TC_QuickJit"] = "0";      // nearly all of the code soon becomes hot
        using StopSignals signals = new(env.Time);
        try
        {
            using var process = Process.Start(start);
            if (process is null)
                return null;
            try
            {
                await process.WaitForExitAsync(signals.Stopping);
                return process.ExitCode;
            }
            catch (OperationCanceledException)
            {
                // On a terminal the child gets the same signal. Otherwise it exits with this process.
                await Task.WhenAny(process.WaitForExitAsync(CancellationToken.None), Task.Delay(ExitTimeout, env.Time, CancellationToken.None));
                return signals.ExitCode;
            }
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static IEnumerable<string> CommandLineOf(SimArguments arguments)
    {
        IEnumerable<string> words =
        [
            "sim", arguments.Scenario.Name, "--nodes", Text(arguments.Nodes), "--seed", arguments.FirstSeed.ToString(CultureInfo.InvariantCulture),
            "--seeds", Text(arguments.Seeds), "--max-peers", Text(arguments.MaxPeers),
        ];
        if (arguments.Plan is { } plan)
            words = [.. words, "--plan", plan];
        if (arguments.Trace)
            words = words.Append("--trace");
        return arguments.Json ? words.Append("--json") : words;
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
