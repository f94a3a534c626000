using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Actors.PubSub;
using Xunit.Abstractions;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>Three instances of a service, each in its own process, are replaced in turn while callers keep them busy.</summary>
[Trait("Category", "Long")]
public sealed class RollingRestartTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Callers = 24;

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-").FullName;
    private readonly List<Process> _processes = [];
    private readonly ConcurrentDictionary<int, TaskCompletionSource> _served = [];
    private readonly ConcurrentQueue<int> _ran = [];
    private readonly ConcurrentQueue<string> _failures = [];
    private HostedNetwork _network = null!;
    private int _jobs;

    public async Task InitializeAsync() => _network = await HostedNetwork.StartAsync();

    public async Task DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        await _network.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Rolling_restart_fails_no_request_and_runs_each_once()
    {
        IPeerPigeonMesh caller = Of(await _network.HostAsync(options => options.Name = "caller"));
        caller.Handle<int, bool>("lookup", async (_, cancel) =>
        {
            // Keeps calls in progress, so that every stop finds some. No assertion depends on the duration.
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, cancel);
            return true;
        });
        Process[] workers = [.. Enumerable.Range(0, 3).Select(Start)];
        using var load = new CancellationTokenSource(HangGuard * 5, TimeProvider.System);
        await MeshEventFeed.ReadAsync(caller, includesLinks: false, load.Token).FirstAsync(_ => caller.GetMembers().Members.Length == 3, load.Token);
        Task[] callers = [.. Enumerable.Range(0, Callers).Select(_ => CallAsync(caller, load.Token))];
        await Task.WhenAll(workers.Select(worker => Served(worker.Id).Task)).WaitAsync(HangGuard);

        for (var i = 0; i < workers.Length; i++)
        {
            await StopAsync(workers[i]);
            await Served((workers[i] = Start(i)).Id).Task.WaitAsync(HangGuard);
        }

        await load.CancelAsync();
        await Task.WhenAll(callers).WaitAsync(HangGuard);
        await Task.WhenAll(workers.Select(StopAsync));
        output.WriteLine($"{_jobs} requests, {_failures.Count} failed");
        Assert.Empty(_failures);
        Assert.Equal(Enumerable.Range(1, _jobs), _ran.Order());
    }

    private static async Task StopAsync(Process worker)
    {
        worker.StandardInput.Close();
        await worker.WaitForExitAsync().WaitAsync(HangGuard);
        Assert.Equal(0, worker.ExitCode);
    }

    private TaskCompletionSource Served(int processId) => _served.GetOrAdd(processId, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    private async Task CallAsync(IPeerPigeonMesh mesh, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && _failures.Count < 100)
        {
            try
            {
                int job = Interlocked.Increment(ref _jobs);
                Served(await mesh.AskAsync<int>(To.Any, "job", job, new CallOptions { Timeout = HangGuard }, CancellationToken.None)).TrySetResult();
            }
            catch (MeshException error)
            {
                _failures.Enqueue($"{error.Code}: {error.Message}");
            }
        }
    }

    private Process Start(int instance)
    {
        string[] settings =
        [
            $"SignalingUrl={_network.Hub}", "NetworkName=team", "AllowGlobalFallback=false", "Links=direct", $"Name=worker-{instance}",
            $"StatePath={Path.Combine(_directory, $"worker-{instance}")}",
        ];
        string program = Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Actors.Worker.dll");
        Process worker = Process.Start(new ProcessStartInfo("dotnet", [program, .. settings.Select(setting => $"--PeerPigeon:{setting}")])
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true,
        })!;
        _processes.Add(worker);
        worker.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Split(' ') is ["job", var job])
                _ran.Enqueue(int.Parse(job, CultureInfo.InvariantCulture));
        };
        worker.BeginOutputReadLine();
        return worker;
    }
}
