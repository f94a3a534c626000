using System.Globalization;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Bench.Processes;

/// <summary>Starts the hubs and peers of a benchmark as child processes, and describes their exit.</summary>
internal static class BenchProcess
{
    public static ChildProcess Start(IEnumerable<string> arguments, Action<string> onOutput) =>
        new(OwnProgram.Supervised(program: null, arguments), onOutput);

    /// <summary>Waits for the process to exit.</summary>
    /// <returns>The exception for callers that still need the process.</returns>
    public static async Task<IOException> ExitErrorAsync(ChildProcess process)
    {
        int code = await process.Exited;
        string lastError = process.LastErrors is [.., var last] ? last : "";
        return new(string.Create(CultureInfo.InvariantCulture, $"a benchmark process exited with code {code}: {lastError}"));
    }
}
