using System.Diagnostics;
using System.Runtime.InteropServices;

namespace PeerPigeon.Packages.Tests;

/// <summary>A web service as a process of its own, on a free port.</summary>
internal sealed partial class RunningService : IAsyncDisposable
{
    private const string Listening = "Now listening on: ";
    private const int SigTerm = 15;

    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    private readonly Process _process;

    private RunningService(Process process, Uri address) => (_process, Address) = (process, address);

    public Uri Address { get; }

    public static async Task<RunningService> StartAsync(string assembly, string environment = "Production")
    {
        ProcessStartInfo start = new("dotnet", [assembly, "--environment", environment, "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = Path.GetDirectoryName(assembly), UseShellExecute = false, RedirectStandardOutput = true
        };
        Process process = Process.Start(start)!;
        List<string> lines = [];
        while (await process.StandardOutput.ReadLineAsync().WaitAsync(HangGuard) is { } line)
        {
            lines.Add(line);
            int at = line.IndexOf(Listening, StringComparison.Ordinal);
            if (at < 0)
                continue;
            _ = process.StandardOutput.ReadToEndAsync();   // so that it never waits for a reader
            return new(process, new(line[(at + Listening.Length)..].Trim()));
        }

        throw new InvalidOperationException($"{Path.GetFileName(assembly)} ended without listening:\n{string.Join('\n', lines)}");
    }

    /// <summary>The answer to a request, whatever its status.</summary>
    public async Task<(int Status, string Body)> GetAsync(string path)
    {
        using HttpClient client = new() { BaseAddress = Address, Timeout = HangGuard };
        using HttpResponseMessage answer = await client.GetAsync(new Uri(path, UriKind.Relative));
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Stops it as a service manager does. It would ignore SIGINT if the tests run as a background job.</summary>
    /// <returns>Its exit code.</returns>
    public async Task<int> StopAsync()
    {
        Assert.Equal(0, Kill(_process.Id, SigTerm));
        await _process.WaitForExitAsync().WaitAsync(HangGuard);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);
}
