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
internal sealed class LabCast : IAsyncDisposable
{
    // Starting more processes at once only makes them compete for the CPU.
    private static readonly int AtOnce = Math.Max(2, Environment.ProcessorCount);
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(3);

    private readonly LabPlan _plan;
    private readonly LabLedger _ledger;
    private readonly LabJournal _journal;
    private readonly string? _report;
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-lab-").FullName;
    private readonly ConcurrentDictionary<string, LabProcess> _running = new(StringComparer.Ordinal);
    private readonly LabHubs _hubs;

    /// <param name="plan">Defines the processes.</param>
    /// <param name="ledger">Records the messages that peers receive.</param>
    /// <param name="journal">Records the lifecycle events of the processes.</param>
    /// <param name="machines">The virtual machines; null if all processes use loopback.</param>
    /// <param name="report">The directory for process output; null to discard it.</param>
    public LabCast(LabPlan plan, LabLedger ledger, LabJournal journal, LabMachines? machines, string? report)
    {
        _plan = plan;
        _ledger = ledger;
        _journal = journal;
        Machines = machines;
        _report = report;
        _hubs = new(plan, machines, _directory);
    }

    /// <summary>The virtual machines; null if all processes use loopback.</summary>
    public LabMachines? Machines { get; }

    /// <summary>The running processes with these names.</summary>
    /// <exception cref="LabFault">One of them is not running.</exception>
    public IReadOnlyList<LabProcess> Find(IEnumerable<string> names) =>
        [.. Each(names, _running.ContainsKey).Select(
            name => _running.TryGetValue(name, out LabProcess? process) ? process : throw new LabFault($"{name} does not run; start it first"))];

    /// <summary>Describes a process that exited unexpectedly; null if none did.</summary>
    public string? Lost() => _running.Values.Select(process => process.EndedByItself()).FirstOrDefault(fault => fault is not null);

    /// <summary>Starts the named processes, hubs first, and waits until they are ready.</summary>
    public async Task StartAsync(IEnumerable<string> names, LabBuild? build, TimeSpan within, CancellationToken stop)
    {
        string[] all = [.. Each(names, _ => true)];
        if (all.FirstOrDefault(_running.ContainsKey) is { } twice)
            throw new LabFault($"{twice} runs already; stop or kill it first");
        ParallelOptions options = new() { MaxDegreeOfParallelism = AtOnce, CancellationToken = stop };
        await Parallel.ForEachAsync(
            _plan.Hubs.Where(hub => all.Contains(hub.Name)), options,
            async (hub, _) =>
            {
                JObject ready = await StartAsync(hub.Name, build, [.. _hubs.Arguments(hub), "--config", Settings(hub.Name)]);
                _hubs.Listens(hub, (string)ready["listen"]![0]!);
            });
        await Parallel.ForEachAsync(
            _plan.Peers.Where(peer => all.Contains(peer.Name)), options, async (peer, _) => await StartAsync(peer.Name, build, Join(peer)));

        foreach (LabClients clients in _plan.Clients.Where(clients => all.Contains(clients.Name)))
            await StartAsync(clients.Name, build: null, Join(clients));

        async Task<JObject> StartAsync(string name, LabBuild? build, IEnumerable<string> arguments)
        {
            ProcessStartInfo start = OwnProgram.Supervised(build?.Path, arguments);
            Machines?.Place(name, start);
            _journal.Add(name, LabNoteKind.Starts, build?.Version ?? "");
            return await (_running[name] = new(name, start, _report, _ledger.Ear(name), _journal)).ReadyAsync(within, stop);
        }
    }

    /// <summary>Kills the processes at the same moment.</summary>
    public async Task KillAsync(IReadOnlyList<LabProcess> processes)
    {
        foreach (LabProcess process in processes)
            process.Kill();
        foreach (LabProcess process in processes)
            await RetireAsync(process);
    }

    /// <summary>Stops a process gracefully, and kills it if it does not exit in time.</summary>
    /// <returns>The failure; null if it exited as expected.</returns>
    public async Task<string?> StopAsync(LabProcess process, TimeSpan within, CancellationToken stop)
    {
        string? fault = await process.StopAsync(within, stop);
        await RetireAsync(process);
        return fault;
    }

    /// <summary>Waits for a process to exit on its own.</summary>
    /// <returns>The failure; null if it exited in time.</returns>
    public async Task<string?> AwaitEndAsync(LabProcess process, TimeSpan within, CancellationToken stop)
    {
        if (!await process.HasEndedAsync(within, stop))
            return $"{process.Name} still runs";
        await RetireAsync(process);
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Values.Select(process => StopAsync(process, Farewell, CancellationToken.None)));
        Directory.Delete(_directory, recursive: true);
    }

    private IEnumerable<string> Each(IEnumerable<string> names, Func<string, bool> isMeant) =>
        names
            .SelectMany(name => name == LabPlan.Everybody ? _plan.Peers.Select(peer => peer.Name).Where(isMeant) : [name])
            .Distinct(StringComparer.Ordinal);

    private async Task RetireAsync(LabProcess process)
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

    private IEnumerable<string> Join(LabClients clients) =>
        [ClientsVerb.Name, .. _hubs.UrlsFor(clients), "--count", $"{clients.Count}", "--networks", $"{clients.Networks}"];

    private IEnumerable<string> Join(LabPeer peer) =>
    [
        "join", "--config", Settings(peer.Name), .. _hubs.UrlsFor(peer).SelectMany((hub, index) => index == 0 ? [hub] : new[] { "--hub", hub }),
        "--network", peer.Network.Value, "--link", peer.Link, "--max-peers", $"{peer.MaxPeers}",
        .. peer.IsStrict ? ["--no-fallback"] : Array.Empty<string>(),
        .. peer.KeepsState ? ["--state", Path.Combine(_directory, $"{peer.Name}.state")] : Array.Empty<string>(),
    ];
}
