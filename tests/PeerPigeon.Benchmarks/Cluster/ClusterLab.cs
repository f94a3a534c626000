using System.Diagnostics;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Benchmarks;

/// <summary>
/// Checks that a sharded cluster of three nodes behind two NATs survives clean leaves, an outage and a kill. The same nodes over TCP, with public
/// addresses and equal delays, are the baseline for the hand-over of a singleton.
/// </summary>
internal sealed class ClusterLab(RouterKind? secondNat, TextWriter output, CancellationToken stop) : IAsyncDisposable
{
    private const int DelayMillis = 10, Nodes = 3;

    // Only a hang takes this long.
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(4), Outage = TimeSpan.FromSeconds(20);

    private readonly Testbed _testbed = new(stop);
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-cluster-").FullName;
    private readonly Dictionary<string, LabMachine> _machines = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, ChildProcess> _running = new(StringComparer.Ordinal);
    private bool _hasEntities;

    private bool IsTcp => secondNat is null;

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(bool isSymmetric, TextWriter output)
    {
        try
        {
            double tcp = await RunAsync(secondNat: null), mesh = await RunAsync(isSymmetric ? RouterKind.Symmetric : RouterKind.Home);
            output.WriteLine($"Median hand-over: {mesh:0.0} s over the mesh, {tcp:0.0} s over TCP, ratio {mesh / tcp:0.00} (at most 2)");
            return mesh <= 2 * tcp ? 0 : 1;
        }
        catch (Exception failure) when (failure is BenchmarkFailedException or MissingToolException)
        {
            output.WriteLine($"Failed: {failure.Message}");
            return 1;
        }

        async Task<double> RunAsync(RouterKind? secondNat)
        {
            await using ClusterLab lab = new(secondNat, output, CancellationToken.None);
            return await lab.RunAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ChildProcess node in _running.Values)
            await node.DisposeAsync();
        await _testbed.DisposeAsync();
        output.WriteLine($"The nodes' logs are in {_directory}");
    }

    private async Task<double> RunAsync()
    {
        LabRouter north = _testbed.AddRouter(IsTcp ? RouterKind.Public : RouterKind.Home), south = _testbed.AddRouter(secondNat ?? RouterKind.Public);
        foreach (string name in (string[])["a", "b", "c"])
            _machines[name] = _testbed.AddMachine(name == "a" ? north : south, DelayMillis);
        await _testbed.StartAsync();
        foreach (string name in _machines.Keys)
            Start(name, seed: "a");
        await TimeAsync("formed", UntilHealthyAsync);

        // These leaves have no shards yet. Waiting for a rebalance takes up to 10 s on either transport, which would hide the difference.
        List<double> handOvers = [];
        while (handOvers.Count < Nodes)
            handOvers.Add(await RestartOldestAsync());
        _hasEntities = true;
        await TimeAsync("entities started", UntilHealthyAsync);
        await RestartOldestAsync();
        if (!IsTcp)
        {
            await SurviveOutageAsync();
            await SurviveKillAsync();
        }

        return handOvers.Order().ElementAt(Nodes / 2);
    }

    private async Task<double> RestartOldestAsync()
    {
        string oldest = await FindSingletonAsync();
        _running.Remove(oldest, out ChildProcess? leaver);
        Task leaving = leaver!.CloseAsync(StepTimeout).AsTask();
        double seconds = await TimeAsync($"{oldest} leaves: singleton handed over", () => FindSingletonAsync(not: oldest));
        await leaving;
        await UntilHealthyAsync();
        Start(oldest, seed: _running.Keys.First());
        await TimeAsync($"{oldest} is back", UntilHealthyAsync);
        return seconds;
    }

    private async Task SurviveOutageAsync()
    {
        string singleton = await FindSingletonAsync();
        await _testbed.IsolateAsync(_machines["a"], Outage);
        await TimeAsync($"a was cut off for {Outage.TotalSeconds} s: all entities answer", UntilHealthyAsync);
        if (await FindSingletonAsync() != singleton)
            throw new BenchmarkFailedException("the outage moved the singleton");
    }

    private async Task SurviveKillAsync()
    {
        string oldest = await FindSingletonAsync();
        _running.Remove(oldest, out ChildProcess? victim);
        victim!.Kill();
        await victim.DisposeAsync();
        await TimeAsync($"{oldest} is killed: singleton and all entities answer", async () =>
        {
            await FindSingletonAsync(not: oldest);
            await UntilHealthyAsync();
        });
        Start(oldest, seed: "a");
        await TimeAsync($"{oldest} is back", UntilHealthyAsync);
    }

    // Over the mesh, the seed stays the same. Over TCP, a restarted first seed would form a second cluster.
    private void Start(string name, string seed)
    {
        LabMachine machine = _machines[name];
        string[] contact = IsTcp
            ? [$"akka.tcp://{ClusterNode.SystemName}@{_testbed.AddressOf(_machines[seed])}:{ClusterNode.TcpPort}", $"{_testbed.AddressOf(machine)}"]
            : ["a", _testbed.HubUrlFor(machine)];
        string[] arguments = ["--cluster-node", name, .. contact, Path.Combine(_directory, name)];
        _running[name] = Tool.Start(_testbed.On(machine, OwnProgram.With(typeof(ClusterLab).Assembly.Location, arguments)));
    }

    private Task<string> FindSingletonAsync(string? not = null) =>
        UntilAsync(_running.Keys.Last(), ClusterNode.Singleton, host => host != ClusterNode.NoAnswer && host != not);

    private async Task UntilHealthyAsync()
    {
        foreach (string name in _running.Keys)
            await UntilAsync(name, ClusterNode.Members, members => members.Split(' ').SequenceEqual(_running.Select(_ => "Up")));
        foreach (string name in _running.Keys.Where(_ => _hasEntities))
            await UntilAsync(name, ClusterNode.Entities, hosts => hosts.Split(' ').All(_running.ContainsKey));
    }

    private async Task<string> UntilAsync(string node, string question, Func<string, bool> isRight)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(TimeSpan.FromMilliseconds(50), stop))
        {
            _running[node].WriteLine(question);
            string answer = await Tool.ReadLineAsync(_running[node], stop);
            if (isRight(answer))
                return answer;
            if (waited.Elapsed > StepTimeout)
                throw new BenchmarkFailedException($"node {node} still answers '{answer}' to '{question}' after {StepTimeout.TotalSeconds} s");
        }
    }

    private async Task<double> TimeAsync(string step, Func<Task> run)
    {
        var watch = Stopwatch.StartNew();
        await run();
        output.WriteLine($"{(IsTcp ? "TCP" : "Mesh"),-4} {step} after {watch.Elapsed.TotalSeconds:0.0} s");
        return watch.Elapsed.TotalSeconds;
    }
}
