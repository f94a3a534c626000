using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Hocon;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab;

/// <summary>Starts, finds and stops the processes of a lab by name. A restarted hub keeps its address.</summary>
internal sealed class ProcessManager : IAsyncDisposable
{
    // Starting more processes at once only makes them compete for the CPU.
    private static readonly int MaxConcurrentStarts = Math.Max(2, Environment.ProcessorCount);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(3);

    private readonly LabPlan _plan;
    private readonly DeliveryTracker _tracker;
    private readonly LabEventLog _eventLog;
    private readonly string? _report;
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-lab-").FullName;
    private readonly ConcurrentDictionary<string, LabProcess> _running = new(StringComparer.Ordinal);
    private readonly LabHubs _hubs;

    /// <param name="plan">Defines the processes.</param>
    /// <param name="tracker">Records the messages that peers receive.</param>
    /// <param name="eventLog">Records the lifecycle events of the processes.</param>
    /// <param name="machines">The virtual machines; null if all processes use loopback.</param>
    /// <param name="report">The directory for process output; null to discard it.</param>
    public ProcessManager(LabPlan plan, DeliveryTracker tracker, LabEventLog eventLog, LabMachines? machines, string? report)
    {
        _plan = plan;
        _tracker = tracker;
        _eventLog = eventLog;
        Machines = machines;
        _report = report;
        _hubs = new(plan, machines, _directory);
    }

    /// <summary>The virtual machines; null if all processes use loopback.</summary>
    public LabMachines? Machines { get; }

    /// <summary>The running processes with these names.</summary>
    /// <exception cref="LabException">One of them is not running.</exception>
    public IReadOnlyList<LabProcess> Find(IEnumerable<string> names) =>
        [.. Expand(names, _running.ContainsKey).Select(
            name => _running.TryGetValue(name, out LabProcess? process) ? process : throw new LabException($"{name} is not running; start it first"))];

    /// <summary>Describes a process that exited unexpectedly; null if none did.</summary>
    public string? FindUnexpectedExit() =>
        _running.Values.Select(process => process.DescribeUnexpectedExit()).FirstOrDefault(fault => fault is not null);

    /// <summary>Starts the named processes, hubs first, and waits until they are ready.</summary>
    public async Task StartAsync(IEnumerable<string> names, PigeonBuild? build, TimeSpan within, CancellationToken stop)
    {
        string[] all = [.. Expand(names, _ => true)];
        if (all.FirstOrDefault(_running.ContainsKey) is { } duplicate)
            throw new LabException($"{duplicate} is already running; stop or kill it first");
        ParallelOptions options = new() { MaxDegreeOfParallelism = MaxConcurrentStarts, CancellationToken = stop };
        await Parallel.ForEachAsync(
            _plan.Hubs.Where(hub => all.Contains(hub.Name)), options,
            async (hub, _) =>
            {
                JObject ready = await StartAsync(hub.Name, build, [.. _hubs.Arguments(hub), "--config", Settings(hub.Name)]);
                _hubs.SetUrl(hub, (string)ready["listen"]![0]!);
            });
        await Parallel.ForEachAsync(
            _plan.Peers.Where(peer => all.Contains(peer.Name)), options, async (peer, _) => await StartAsync(peer.Name, build, Arguments(peer)));

        foreach (LabClients clients in _plan.Clients.Where(clients => all.Contains(clients.Name)))
            await StartAsync(clients.Name, build: null, Arguments(clients));

        async Task<JObject> StartAsync(string name, PigeonBuild? build, IEnumerable<string> arguments)
        {
            ProcessStartInfo start = OwnProgram.Supervised(build?.Path, arguments);
            Machines?.RunInMachine(name, start);
            _eventLog.Add(name, LabEventKind.Starts, build?.Version ?? "");
            return await (_running[name] = new(name, start, _report, _tracker.CreateHandler(name), _eventLog)).ReadyAsync(within, stop);
        }
    }

    /// <summary>Kills the processes at the same moment.</summary>
    public async Task KillAsync(IReadOnlyList<LabProcess> processes)
    {
        foreach (LabProcess process in processes)
            process.Kill();
        foreach (LabProcess process in processes)
            await RemoveAsync(process);
    }

    /// <summary>Stops a process gracefully, and kills it if it does not exit in time.</summary>
    /// <returns>The failure; null if it exited as expected.</returns>
    public async Task<string?> StopAsync(LabProcess process, TimeSpan within, CancellationToken stop)
    {
        string? fault = await process.StopAsync(within, stop);
        await RemoveAsync(process);
        return fault;
    }

    /// <summary>Waits for a process to exit on its own.</summary>
    /// <returns>The failure; null if it exited in time.</returns>
    public async Task<string?> AwaitEndAsync(LabProcess process, TimeSpan within, CancellationToken stop)
    {
        if (!await process.HasEndedAsync(within, stop))
            return $"{process.Name} is still running";
        await RemoveAsync(process);
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Values.Select(process => StopAsync(process, ShutdownTimeout, CancellationToken.None)));
        Directory.Delete(_directory, recursive: true);
    }

    private IEnumerable<string> Expand(IEnumerable<string> names, Func<string, bool> include) =>
        names
            .SelectMany(name => name == LabPlan.AllPeers ? _plan.Peers.Select(peer => peer.Name).Where(include) : [name])
            .Distinct(StringComparer.Ordinal);

    private async Task RemoveAsync(LabProcess process)
    {
        await process.DisposeAsync();
        _running.TryRemove(process.Name, out _);
    }

    private string Settings(string name)
    {
        string file = Path.Combine(_directory, $"{name}.conf");
        HoconValue ofMachine = HoconValue.Parse(
            Machines is null ? "" : $"peerpigeon.direct.listen = [\"http://{new IPEndPoint(Machines.AddressOf(name), 0)}\"]");
        File.WriteAllText(file, _plan.Settings.MergeWith(ofMachine).ToString());
        return file;
    }

    private IEnumerable<string> Arguments(LabClients clients) =>
        [ClientsVerb.Name, .. _hubs.UrlsFor(clients), "--count", $"{clients.Count}", "--networks", $"{clients.Networks}"];

    private IEnumerable<string> Arguments(LabPeer peer) =>
    [
        "join", "--config", Settings(peer.Name), .. _hubs.UrlsFor(peer).SelectMany((hub, index) => index == 0 ? [hub] : new[] { "--hub", hub }),
        "--network", peer.Network.Value, "--link", peer.Link, "--max-peers", $"{peer.MaxPeers}",
        .. peer.NodeType is { } type ? ["--node-type", type.ToText()] : Array.Empty<string>(),
        .. peer.IsStrict ? ["--no-fallback"] : Array.Empty<string>(),
        .. peer.KeepsState ? ["--state", Path.Combine(_directory, $"{peer.Name}.state")] : Array.Empty<string>(),
    ];
}
