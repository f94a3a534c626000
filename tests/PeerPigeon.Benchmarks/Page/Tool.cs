using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>Runs the programs that the benchmarks measure.</summary>
internal static class Tool
{
    /// <summary>The start info for a verb of <c>pigeon</c> with JSON output.</summary>
    public static ProcessStartInfo Pigeon(params IEnumerable<string> arguments) =>
        OwnProgram.Supervised(Path.Combine(AppContext.BaseDirectory, "pigeon.dll"), arguments);

    /// <summary>The first line that a program prints for <c>--version</c>.</summary>
    public static async Task<string> VersionAsync(string program, CancellationToken stop) =>
        (await RunAsync(new(program, ["--version"]), stop)).Split('\n')[0].Trim();

    /// <summary>Runs a verb of <c>pigeon</c> and returns its last line of JSON.</summary>
    public static async Task<JObject> ResultAsync(string[] arguments, CancellationToken stop) =>
        JObject.Parse((await RunAsync(Pigeon(arguments), stop)).TrimEnd().Split('\n')[^1]);

    /// <summary>Runs a program to its end and returns its standard output.</summary>
    public static async Task<string> RunAsync(ProcessStartInfo start, CancellationToken stop)
    {
        StringBuilder output = new();
        await using ChildProcess process = Start(start, line => output.AppendLine(line));
        return await process.Exited.WaitAsync(stop) == 0 ? output.ToString() : throw await ExitErrorAsync(process);
    }

    /// <exception cref="MissingToolException">The program is not installed.</exception>
    public static ChildProcess Start(ProcessStartInfo start, Action<string>? onOutput = null)
    {
        try
        {
            start.RedirectStandardError = true;
            return new(start, onOutput);
        }
        catch (Win32Exception)
        {
            throw new MissingToolException($"`{start.FileName}` is not on the PATH");
        }
    }

    public static async Task<string> ReadLineAsync(ChildProcess process, CancellationToken stop) =>
        await process.ReadLineAsync().WaitAsync(stop) ?? throw await ExitErrorAsync(process).WaitAsync(stop);

    public static async Task<BenchmarkFailedException> ExitErrorAsync(ChildProcess process) =>
        new($"a process exited with code {await process.Exited}: {string.Join(' ', process.LastErrors)}");
}
