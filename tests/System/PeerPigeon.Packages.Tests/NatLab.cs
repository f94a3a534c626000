using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Packages.Tests;

/// <summary>Runs arbitrary programs in the network namespaces of a lab, in place of the lab's own hubs and peers.</summary>
internal sealed class NatLab(LabMachines machines) : IAsyncDisposable
{
    // Generous enough for a busy machine; only a hang takes this long.
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(3);

    private readonly Dictionary<string, Process> _processes = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<string> _log = [];

    /// <summary>The output of all started programs.</summary>
    public string Log => string.Join('\n', _log);

    public static async Task<NatLab> CreateAsync(string topology) =>
        new(await LabMachines.CreateAsync(LabText.Read(topology + "\nsteps = [ { wait = 0 s } ]"), new(), CancellationToken.None));

    public IPAddress AddressOf(string name) => machines.AddressOf(name);

    public Process Start(string name, ProcessStartInfo start)
    {
        machines.RunInMachine(name, start);
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        Process process = _processes[name] = Process.Start(start)!;
        process.OutputDataReceived += Record;
        process.ErrorDataReceived += Record;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;

        void Record(object sender, DataReceivedEventArgs line) => _log.Enqueue($"{DateTime.UtcNow:mm:ss} {name}: {line.Data}");
    }

    /// <summary>Runs a program to its end on the machine of a named process, and returns its output.</summary>
    public Task<string> RunBesideAsync(string name, ProcessStartInfo start)
    {
        machines.RunInMachine(name, start);
        return Feed.RunAsync(start);
    }

    /// <summary>Sends an HTTP request to the service of a named process.</summary>
    public Task<string> CurlAsync(string name, string path, params string[] options) =>
        RunBesideAsync(name, new("curl", ["--silent", "--show-error", "--fail-with-body", $"http://127.0.0.1:5000/{path}", .. options]));

    /// <summary>Repeats a request until its answer contains all parts.</summary>
    public async Task ExpectAsync(string name, string path, params string[] parts)
    {
        var answer = "";
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < HangGuard; await Task.Delay(TimeSpan.FromMilliseconds(500)))
        {
            try
            {
                answer = await CurlAsync(name, path);
                if (parts.All(part => answer.Contains(part, StringComparison.Ordinal)))
                    return;
            }
            catch (InvalidOperationException notReady)
            {
                answer = notReady.Message;
            }
        }

        Assert.Fail($"/{path} never contained {string.Join(" and ", parts)}; the last answer was: {answer}");
    }

    /// <summary>Drops all packets between a machine and others for a time.</summary>
    public async Task CutAsync(string machine, string[] others, TimeSpan duration)
    {
        await machines.ConnectAsync([machine], [.. others], isConnected: false);
        await Task.Delay(duration);
        await machines.ConnectAsync([machine], [.. others], isConnected: true);
    }

    public async Task KillAsync(string name)
    {
        using Process process = _processes[name];
        _processes.Remove(name);
        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (string name in _processes.Keys.ToArray())
            await KillAsync(name);
        await machines.DisposeAsync();
    }
}
