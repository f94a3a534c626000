using System.Diagnostics;
using PeerPigeon.Bench.Processes;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>Starts senders and receivers, each pair with its own PostgreSQL, and ends them.</summary>
/// <param name="run">The options.</param>
/// <param name="settings">Further keywords for every connection string.</param>
internal sealed class LedgerLab(SectionRun run, string settings) : IAsyncDisposable
{
    public const string ClientOption = "--ledger-client", WolverineProject = "PeerPigeon.Benchmarks.Wolverine";

    private readonly TemporaryDirectory _directory = new();
    private readonly Stack<IAsyncDisposable> _started = [];

    /// <summary>The program is not in the solution, so that no other build has to restore Wolverine.</summary>
    /// <exception cref="MissingToolException">It has not been built.</exception>
    public static string FindWolverine()
    {
        string path = Path.Combine(AppContext.BaseDirectory, $"../../../../{WolverineProject}/bin/Release/net11.0/{WolverineProject}.dll");
        return File.Exists(path) ? path : throw new MissingToolException($"`tests/{WolverineProject}` has no Release build");
    }

    public async Task<Pair> StartMeshAsync(LedgerSetUp setUp)
    {
        PostgresServer server = Keep(await PostgresServer.StartAsync(run));
        HubServer hub = Keep(await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] }));
        ClientProcess receiver = await StartAsync(LedgerClient.Receiver);
        return new(await StartAsync(LedgerClient.Sender), receiver, server);

        async Task<ClientProcess> StartAsync(string role)
        {
            string connection = await server.CreateDatabaseAsync(role, run.Stop) + settings;
            string state = Path.Combine(_directory.Path, $"{role}-{(int)setUp}");
            return await StartClientAsync(typeof(LedgerLab).Assembly.Location, [ClientOption, role, connection, hub.Urls[0], state, $"{setUp}"]);
        }
    }

    public async Task<Pair> StartWolverineAsync(LedgerSetUp setUp)
    {
        PostgresServer server = Keep(await PostgresServer.StartAsync(run));
        string connection = await server.CreateDatabaseAsync("shared", run.Stop) + settings;
        ClientProcess receiver = await StartClientAsync(FindWolverine(), [LedgerClient.Receiver, connection, $"{setUp}"]);
        ClientProcess sender = await StartClientAsync(FindWolverine(), [LedgerClient.Sender, connection, $"{setUp}"]);
        return new(sender, receiver, server);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable started in _started)
            await started.DisposeAsync();
        _directory.Dispose();
    }

    private T Keep<T>(T started)
        where T : IAsyncDisposable
    {
        _started.Push(started);
        return started;
    }

    private async Task<ClientProcess> StartClientAsync(string program, string[] arguments)
    {
        // Spinning threads and a compiler that is still optimizing would be counted as the cost of messages.
        ProcessStartInfo start = OwnProgram.With(program, arguments);
        foreach (string option in (string[])["TieredPGO", "TC_CallCountingDelayMs", "ThreadPool_UnfairSemaphoreSpinLimit"])
            start.Environment[$"DOTNET_{option}"] = "0";
        ClientProcess client = Keep(new ClientProcess(start, run.Stop));
        await client.WaitUntilReadyAsync();
        return client;
    }

    internal sealed record Pair(ClientProcess Sender, ClientProcess Receiver, PostgresServer Server)
    {
        private TimeSpan CpuTime => Sender.CpuTime + Receiver.CpuTime + Server.CpuTime;

        /// <summary>The rate ends at the receiver's last commit, and the CPU time when the sender's outbox is empty.</summary>
        public async Task<Result> MeasureAsync(string load, int count)
        {
            TimeSpan cpuBefore = CpuTime;
            var watch = Stopwatch.StartNew();
            await Sender.CallAsync(load, count);
            double latency = await Receiver.CallAsync(LedgerClient.Expect, count);
            double rate = count / watch.Elapsed.TotalSeconds;
            await Sender.CallAsync(LedgerClient.Drain);
            return new(rate, latency, (CpuTime - cpuBefore).TotalMilliseconds / count);
        }
    }

    internal sealed record Result(double PerSecond, double LatencyMilliseconds, double CpuMilliseconds);
}
