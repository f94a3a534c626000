using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Sim;

/// <summary>
/// A crowd is played in a process of its own. Every part of its large heap changes all the time, so that each collection goes through most of it:
/// there the collector comes seldom, and uses every processor. Which collector a process has is settled when it starts.
/// </summary>
internal static class CrowdProcess
{
    private const int Crowd = 1000;
    private const string Collector = "DOTNET_gcServer";
    private const long Allocated = 1L << 30;        // between two collections
    private const long LeastMemory = 4 * Allocated;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Whether this machine has the processors and the memory for it.</summary>
    public static bool HasRoom => Environment.ProcessorCount > 1 && GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >= LeastMemory;

    /// <summary>Whether there is a point in it: the run is large, the machine too, and nobody chose a collector.</summary>
    public static bool IsFor(SimArguments arguments, Surroundings around) =>
        arguments.Nodes >= Crowd && around.OwnsStreams && around.Variable(Collector) is null && HasRoom;

    /// <summary>Plays there, with the streams of this process; null: it could not be started.</summary>
    public static async Task<int?> RunAsync(SimArguments arguments, Surroundings around)
    {
        ProcessStartInfo start = OwnProgram.With(Words(arguments));
        start.RedirectStandardInput = start.RedirectStandardOutput = false;
        start.StandardInputEncoding = start.StandardOutputEncoding = null;
        start.Environment[OwnProgram.Parent] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        start.Environment[Collector] = "1";
        int heaps = Math.Min(Environment.ProcessorCount, 8);
        start.Environment["DOTNET_GCHeapCount"] = heaps.ToString("x", CultureInfo.InvariantCulture);
        start.Environment["DOTNET_GCgen0size"] = (Allocated / heaps).ToString("x", CultureInfo.InvariantCulture);
        start.Environment["DOTNET_TC_QuickJit"] = "0";      // all of the code is soon in use, and soon often
        using StopSignals signals = new(around.Time);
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
                // At a terminal it gets the same signal; else it ends with this process.
                await Task.WhenAny(process.WaitForExitAsync(CancellationToken.None), Task.Delay(Patience, around.Time, CancellationToken.None));
                return signals.ExitCode;
            }
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static IEnumerable<string> Words(SimArguments arguments)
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
