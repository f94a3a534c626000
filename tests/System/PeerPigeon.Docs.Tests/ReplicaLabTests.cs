using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

/// <summary>Deploys the sample of docs/operate/replicas.md, with that page's configuration, as real processes on loopback.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class ReplicaLabTests : IAsyncLifetime
{
    private const int Replicas = 5, Callers = 4;
    private const string Listening = "Now listening on: ";

    private static readonly int Stops = int.Parse(Environment.GetEnvironmentVariable("PIGEON_REPLICA_STOPS") ?? "30", CultureInfo.InvariantCulture);

    private readonly Dictionary<string, string?> _environment = DocPage.Block("docs/operate/replicas.md", "export").Lines
        .Where(line => line.StartsWith("export ", StringComparison.Ordinal))
        .Select(line => line["export ".Length..].Split('=', 2)).ToDictionary(pair => pair[0], string? (pair) => pair[1]);

    private readonly Queue<PigeonProcess> _replicas = [];
    private readonly List<IHost> _callers = [];
    private readonly ConcurrentQueue<string> _failures = [];
    private PigeonProcess _hub = null!;
    private int _requests;

    public async Task InitializeAsync()
    {
        await using PigeonProcess key = PigeonProcess.Start("key", "new");
        Assert.Equal(0, await key.ExitAsync(TestTimeouts.Start));
        _hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        _environment["PeerPigeon__SignalingUrl"] = (string)_hub.Events[0]["listen"]![0]!;
        _environment["PeerPigeon__NetworkKey"] = string.Join('\n', key.Lines);
        _environment["PeerPigeon__WebRtc__Bind"] = "127.0.0.1";
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_callers.Select(caller => caller.StopAsync()));
        _callers.ForEach(caller => caller.Dispose());
        foreach (PigeonProcess process in _replicas.Append(_hub))
            await process.DisposeAsync();
    }

    [UnixFact("a signal stops the service")]
    public async Task Rolling_deployment_fails_no_request()
    {
        for (var replica = 0; replica < Replicas; replica++)
            await StartReplicaAsync();
        IPeerPigeonMesh[] callers = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => StartCallerAsync()));

        Task deployment = DeployAsync();
        await Task.WhenAll(callers.Select(caller => AskDuringAsync(deployment, caller)).Append(deployment));

        Assert.True(_failures.IsEmpty, $"{_failures.Count} of {_requests} requests failed in {Stops} stops:\n{string.Join('\n', _failures)}");
    }

    private async Task DeployAsync()
    {
        for (var stop = 0; stop < Stops; stop++)
        {
            // Each caller gets to use every replica between two stops, however fast the processes start.
            int due = Volatile.Read(ref _requests) + (Callers * Replicas);
            await StartReplicaAsync();
            await Polling.UntilAsync(() => Volatile.Read(ref _requests) >= due, TestTimeouts.Mesh, "requests");
            await using PigeonProcess oldest = _replicas.Dequeue();
            oldest.Signal(PosixSignal.SIGTERM);
            Assert.Equal(0, await oldest.ExitAsync(TestTimeouts.End));
        }
    }

    private async Task AskDuringAsync(Task deployment, IPeerPigeonMesh caller)
    {
        // The light load is the subject: a replica has to notify callers that have not used it for several seconds.
        using PeriodicTimer pace = new(TimeSpan.FromSeconds(1));
        List<Task> calls = [];
        while (!deployment.IsCompleted)
        {
            await pace.WaitForNextTickAsync();
            calls.Add(AskAsync(caller));
        }

        await Task.WhenAll(calls);
    }

    private async Task AskAsync(IPeerPigeonMesh caller)
    {
        Interlocked.Increment(ref _requests);
        try
        {
            Assert.Equal(100m, await caller.AskAsync<decimal>(To.Tag("role", "api"), "quote", 4, new CallOptions { Timeout = TestTimeouts.Command }));
        }
        catch (MeshException error)
        {
            _failures.Enqueue($"{error.Code}: {error.Message}");
        }
    }

    private async Task StartReplicaAsync()
    {
        PigeonProcess replica = PigeonProcess.StartWith(start =>
        {
            start.ArgumentList[0] = Path.Combine(AppContext.BaseDirectory, "Replicas.dll");
            foreach ((string name, string? value) in _environment)
                start.Environment[name] = value;
        }, "--urls", "http://127.0.0.1:0");
        _replicas.Enqueue(replica);
        string line = await Polling.UntilAsync(
            () => Task.FromResult(replica.Lines.FirstOrDefault(text => text.Contains(Listening, StringComparison.Ordinal))),
            TestTimeouts.Start, "address of the replica");
        using HttpClient http = new() { BaseAddress = new Uri(line.Split(Listening)[1]) };
        await Polling.UntilAsync(async () =>
        {
            using HttpResponseMessage response = await http.GetAsync("health/ready");
            return response.IsSuccessStatusCode ? replica : null;
        }, TestTimeouts.Mesh, "ready replica");
    }

    private async Task<IPeerPigeonMesh> StartCallerAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection(
            _environment.ToDictionary(variable => variable.Key.Replace("__", ":", StringComparison.Ordinal), variable => variable.Value));
        builder.Configuration["PeerPigeon:Tags:role"] = "web";
        builder.Services.AddPeerPigeon(builder.Configuration);
        IHost host = builder.Build();
        _callers.Add(host);
        await host.StartAsync();
        IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();
        await Polling.UntilAsync(() => mesh.FindMembers(To.Tag("role", "api")).Count == Replicas, TestTimeouts.Mesh, "replicas");
        return mesh;
    }
}
