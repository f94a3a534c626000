using System.Collections.Concurrent;
using System.Diagnostics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Programs;
using PeerPigeon.Lab.Report;

namespace PeerPigeon.Lab;

/// <summary>Starts, finds and stops the processes of a lab by name. A restarted hub keeps its address.</summary>
internal sealed class ProcessManager : IAsyncDisposable
{
    // Starting more processes at once only makes them compete for the CPU.
    private static readonly int MaxConcurrentStarts = Math.Max(2, Environment.ProcessorCount);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(3);

    // A .NET host may take 30 seconds.
    private static readonly TimeSpan CheckedShutdownTimeout = TimeSpan.FromSeconds(40);

    private readonly LabPlan _plan;
    private readonly DeliveryTracker _tracker;
    private readonly LabEventLog _eventLog;
    private readonly string? _report;
    private readonly TimedLogs? _timedLogs;
    private readonly string _directory;
    private readonly ConcurrentDictionary<string, SupervisedProcess> _running = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, PigeonBuild?> _builds = new(StringComparer.Ordinal);
    private readonly LabHubs _hubs;

    /// <param name="plan">Defines the processes.</param>
    /// <param name="tracker">Records the messages that peers receive.</param>
    /// <param name="eventLog">Records the lifecycle events of the processes.</param>
    /// <param name="machines">The virtual machines; null if all processes use loopback.</param>
    /// <param name="report">The directory for process output; null to discard it.</param>
    /// <param name="directory">The directory for the data, state and settings of the processes.</param>
    public ProcessManager(LabPlan plan, DeliveryTracker tracker, LabEventLog eventLog, LabMachines? machines, string? report, string directory)
    {
        _directory = directory;
        _timedLogs = report is null ? null : new(report, plan, eventLog);
        _plan = plan;
        _tracker = tracker;
        _eventLog = eventLog;
        Machines = machines;
        _report = report;
        _hubs = new(plan, machines, _directory);
        Environments = new(plan, _hubs, machines, _directory);
    }

    /// <summary>The peers' directories, commands and variables.</summary>
    public PeerEnvironments Environments { get; }

    /// <summary>The virtual machines; null if all processes use loopback.</summary>
    public LabMachines? Machines { get; }

    /// <summary>The running processes with these names.</summary>
    /// <exception cref="LabException">One of them is not running, or they stand for all peers, and none is.</exception>
    public IReadOnlyList<SupervisedProcess> FindAny(IEnumerable<string> names)
    {
        if (names.Contains(LabPlan.AllPeers) && !_plan.Peers.Any(peer => _running.ContainsKey(peer.Name)))
            throw new LabException("no peer is running; start one first");
        return [.. Expand(names, _running.ContainsKey).Select(Require)];

        SupervisedProcess Require(string name) =>
            _running.GetValueOrDefault(name) ?? throw new LabException($"{name} is not running; start it first");
    }

    /// <summary>Whether a cut drops the packets between two processes, in either direction.</summary>
    public bool AreCutOff(string one, string other) => Machines?.AreCutOff(one, other) == true;

    /// <summary>Whether a process can still exchange packets with a hub, which could relay its links.</summary>
    public bool ReachesHub(string process) => _plan.Hubs.Any(hub => !AreCutOff(process, hub.Name));

    /// <summary>The running processes with these names, none of which has a command.</summary>
    /// <exception cref="LabException">One of them is not running.</exception>
    public IReadOnlyList<LabProcess> Find(IEnumerable<string> names) => [.. FindAny(names).Cast<LabProcess>()];

    /// <summary>The peers among these names, running or not.</summary>
    public IEnumerable<LabPeer> PeersOf(IEnumerable<string> names) =>
        Expand(names, _ => true).SelectMany(name => _plan.Peers.Where(peer => peer.Name == name));

    /// <summary>The log of a command in the report; null if there is no report.</summary>
    public OutputLog? LogOf(string name) =>
        _report is null ? null : new(Path.Combine(_report, $"{name}.log"), line => _timedLogs!.AddOutput(name, line));

    /// <summary>Adds something that the lab does to the merged log, if there is a report.</summary>
    public void Mark(string text) => _timedLogs?.Mark(text);

    /// <summary>Describes a process that exited unexpectedly; null if none did.</summary>
    public string? FindUnexpectedExit() =>
        _running.Values.Select(process => process.DescribeUnexpectedExit()).FirstOrDefault(fault => fault is not null);

    /// <summary>Like <see cref="FindUnexpectedExit"/>, once the commands among these processes have had the time to fail.</summary>
    /// <param name="processes">Those that are about to be stopped; null for all.</param>
    public async Task<string?> FindFailedStartAsync(IEnumerable<SupervisedProcess>? processes, CancellationToken stop)
    {
        await Task.WhenAll((processes ?? _running.Values).OfType<ProgramProcess>().Select(program => program.AwaitMinimumUptimeAsync(stop)));
        return FindUnexpectedExit();
    }

    /// <summary>Starts the named processes, hubs first, and waits until those without a command are ready.</summary>
    /// <param name="step">Names the processes.</param>
    public async Task StartAsync(LabStep.Start step, int number, CancellationToken stop)
    {
        string[] all = [.. Expand(step.Names, _ => true)];
        if (all.FirstOrDefault(_running.ContainsKey) is { } duplicate)
            throw new LabException($"{duplicate} is already running; stop or kill it first");
        ParallelOptions options = new() { MaxDegreeOfParallelism = MaxConcurrentStarts, CancellationToken = stop };
        await Parallel.ForEachAsync(
            _plan.Hubs.Where(hub => all.Contains(hub.Name)), options,
            async (hub, _) =>
            {
                JObject ready = await StartAsync(hub.Name, step.Build, [.. _hubs.Arguments(hub), "--config", Settings(hub.Name)]);
                _hubs.SetUrl(hub, (string)ready["listen"]![0]!);
            });
        LabPeer[] peers = [.. _plan.Peers.Where(peer => all.Contains(peer.Name))];
        foreach (LabPeer peer in peers)
            Environments.Change(peer, step.Change);
        await Task.WhenAll(peers.Where(peer => peer.Program.Command is not null).Select(peer => StartProgramAsync(peer, number, stop)));
        await Parallel.ForEachAsync(
            peers.Where(peer => peer.Program.Command is null), options,
            async (peer, _) => await StartAsync(peer.Name, step.Build, Arguments(peer), peer));

        foreach (LabClients clients in _plan.Clients.Where(clients => all.Contains(clients.Name)))
            await StartAsync(clients.Name, build: null, Arguments(clients));

        async Task<JObject> StartAsync(string name, PigeonBuild? build, IEnumerable<string> arguments, LabPeer? peer = null)
        {
            _builds[name] = build;
            ProcessStartInfo start = OwnProgram.Supervised(build?.Path, arguments);
            Machines?.RunInMachine(name, start);
            if (peer is not null)
                Environments.AddOwnVariables(peer, start);
            _eventLog.Add(name, LabEventKind.Starts, build?.Version ?? "");
            LabProcess process = new(name, start, _report, _tracker.CreateHandler(name), OnError, _eventLog);
            _running[name] = process;
            return await process.ReadyAsync(step.Within, stop);

            void OnError(string line) => _timedLogs?.AddOutput(name, ProgramOutput.Sanitize(line));
        }
    }

    /// <summary>Starts a process with the build, command and variables that it last had.</summary>
    public Task StartAgainAsync(string name, TimeSpan within, int number, CancellationToken stop) =>
        StartAsync(new($"start {name}", [name], _builds.GetValueOrDefault(name)) { Within = within }, number, stop);

    /// <summary>Kills the processes at the same moment.</summary>
    public async Task KillAsync(IReadOnlyList<SupervisedProcess> processes)
    {
        foreach (SupervisedProcess process in processes)
            process.Kill();
        foreach (SupervisedProcess process in processes)
            await RemoveAsync(process);
    }

    /// <summary>Stops a process gracefully, and kills it if it does not exit in time.</summary>
    /// <returns>The failure; null if it exited as expected.</returns>
    public async Task<string?> StopAsync(SupervisedProcess process, TimeSpan within, CancellationToken stop)
    {
        string? fault = await process.StopAsync(within, stop);
        await RemoveAsync(process);
        return fault;
    }

    /// <summary>Waits for a process to exit on its own.</summary>
    /// <returns>The failure; null if it exited in time.</returns>
    public async Task<string?> AwaitEndAsync(SupervisedProcess process, TimeSpan within, CancellationToken stop)
    {
        if (!await process.HasEndedAsync(within, stop))
            return $"{process.Name} is still running";
        await RemoveAsync(process);
        return process.DescribeUnexpectedExit();
    }

    /// <summary>Stops all processes after the last step has passed, and checks their exits as a <c>stop</c> step does.</summary>
    /// <returns>The failures.</returns>
    public async Task<string[]> StopAllAsync(CancellationToken stop)
    {
        Mark("the lab ends, and stops all processes");
        string?[] faults = await Task.WhenAll(_running.Values.OrderBy(process => process.Name, StringComparer.Ordinal)
            .Select(process => StopAsync(process, CheckedShutdownTimeout, stop)));
        return [.. faults.OfType<string>()];
    }

    public async ValueTask DisposeAsync()
    {
        if (!_running.IsEmpty)
            Mark("the lab ends, and stops all processes");
        await Task.WhenAll(_running.Values.Select(process => StopAsync(process, ShutdownTimeout, CancellationToken.None)));
        _timedLogs?.Dispose();
    }

    private async Task StartProgramAsync(LabPeer peer, int step, CancellationToken stop)
    {
        _ = _hubs.UrlsFor(peer);        // fails if no hub has been started
        string command = Environments.ProgramOf(peer).Command!;
        ProcessStartInfo start = Environments.Describe(command, peer);
        ProgramStatus status = new(peer, _directory);
        start.Environment[ProgramStatus.Variable] = status.Location;
        _eventLog.Add(peer.Name, LabEventKind.Starts, command == peer.Program.Command ? "" : Printable.Brief(command));
        ShellProcess shell = await ShellProcess.StartAsync(start, LogOf(peer.Name), keepsInputOpen: true);
        ProgramProcess process = new(peer.Name, shell, status, _plan.AwaitsExit(peer.Name, step), _eventLog);
        _running[peer.Name] = process;
        await process.SettleAsync(stop);
    }

    private IEnumerable<string> Expand(IEnumerable<string> names, Func<string, bool> include) =>
        names
            .SelectMany(name => name == LabPlan.AllPeers ? _plan.Peers.Select(peer => peer.Name).Where(include) : [name])
            .Distinct(StringComparer.Ordinal);

    private async Task RemoveAsync(SupervisedProcess process)
    {
        await process.DisposeAsync();
        _running.TryRemove(process.Name, out _);
    }

    private string Settings(string name)
    {
        string file = Path.Combine(_directory, $"{name}.conf");
        File.WriteAllText(file, Environments.SettingsOf(name).ToString());
        return file;
    }

    private string InvitationFile(string name, string invitation)
    {
        string file = Path.Combine(_directory, $"{name}.invitation");
        File.WriteAllText(file, invitation);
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
        .. peer.KeepsState ? ["--state", Environments.StatePathOf(peer.Name)] : Array.Empty<string>(),
        .. Environments.IsManaged(peer) ? ["--require-managed"] : Array.Empty<string>(),
        .. Environments.Invitations.TryGetValue(peer.Name, out string? invitation)
            ? ["--invitation-file", InvitationFile(peer.Name, invitation)]
            : Array.Empty<string>(),
    ];
}
