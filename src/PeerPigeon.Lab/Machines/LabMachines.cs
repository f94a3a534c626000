using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Lab.Machines;

/// <summary>The machines of a lab, each in a network namespace. No interface or route leads from them to the host's own networks.</summary>
internal sealed class LabMachines : IAsyncDisposable
{
    /// <summary>The maximum number of machines.</summary>
    public const int Max = 50;

    // The host's HTTP proxy is unreachable from the namespaces.
    private static readonly string[] ProxyVariables = ["http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];

    private readonly ImmutableArray<LabMachine> _machines;
    private readonly LabEventLog _eventLog;
    private readonly VirtualCables _cables;
    private readonly ILabTopology _topology;
    private readonly MachineCuts _cuts;
    private readonly Dictionary<LabMachine, string> _shownCuts;
    private readonly SemaphoreSlim _cutTurn = new(1);

    private LabMachines(LabPlan plan, LabEventLog eventLog)
    {
        _machines = plan.Machines;
        _eventLog = eventLog;
        _cables = new(plan.ChangingLines);
        Lines = new(_machines, _cables.Change, eventLog);
        _cuts = new([.. _machines.Select(machine => machine.Name)]);
        _shownCuts = _machines.ToDictionary(machine => machine, _ => "");
        _topology = plan.Routers.IsEmpty ? new SingleLan(_machines, _cables) : new RoutedTopology(plan, _cables);
    }

    /// <summary>The mechanism that emulates delay and loss; null if no machine has any.</summary>
    public string? ImpairmentMethod => _cables.ImpairmentMethod;

    /// <summary>Changes the lines of the machines.</summary>
    public MachineLines Lines { get; }

    /// <summary>The routers; null if the lab has none.</summary>
    public RoutedTopology? Routers => _topology as RoutedTopology;

    /// <exception cref="CliException">A tool or a permission is missing.</exception>
    public static async Task<LabMachines> CreateAsync(LabPlan plan, LabEventLog eventLog, CancellationToken stop)
    {
        LabMachines machines = new(plan, eventLog);
        try
        {
            if (!OperatingSystem.IsLinux())
                throw new LabException("this system is not Linux");
            await machines._topology.BuildAsync(stop);
            return machines;
        }
        catch (Exception fault) when (fault is LabException or OperationCanceledException)
        {
            await machines.DisposeAsync();
            stop.ThrowIfCancellationRequested();        // Ctrl+C on a terminal also ends the tool that was running
            string remedy = plan.Routers.IsEmpty
                ? "has machines; run it on Linux, as root and with iproute2, or omit 'machines'"
                : "has routers; run it on Linux, as root and with iproute2 and nftables, and with conntrack if it has a renumber step";
            throw new CliException(ExitCodes.UsageError, Printable.Of($"pigeon lab: {plan.Name} {remedy}: {fault.Message}"));
        }
    }

    /// <summary>The address of the machine on which a process runs.</summary>
    public IPAddress AddressOf(string process) => _topology.AddressOf(Of(process));

    /// <summary>The address at which a process reaches a machine, or the machine of another process.</summary>
    /// <param name="client">Null for a command outside the machines.</param>
    public IPAddress AddressOf(string name, string? client)
    {
        LabMachine server = _machines.FirstOrDefault(machine => machine.Name == name) ?? Of(name);
        return client is null ? _topology.AddressOf(server) : _topology.AddressesOf(server, Of(client)).First();
    }

    /// <summary>Whether a cut drops the packets between the machines of two processes, in either direction.</summary>
    public bool AreCutOff(string one, string other) => _cuts.Drops(Of(one).Name, Of(other).Name) || _cuts.Drops(Of(other).Name, Of(one).Name);

    /// <summary>The address that a hub listens on.</summary>
    public IPAddress ListenAddressOf(string hub) => _topology.ListenAddressOf(Of(hub));

    /// <summary>The addresses at which a process reaches a hub, in the order to try them.</summary>
    public IEnumerable<IPAddress> AddressesOf(string hub, string client) => _topology.AddressesOf(Of(hub), Of(client));

    /// <summary>Changes the start info so that the process runs in its machine's namespace. <c>ip netns exec</c> keeps the process id.</summary>
    public void RunInMachine(string process, ProcessStartInfo start)
    {
        foreach ((int index, string part) in new[] { "netns", "exec", LabNamespaces.Of(Of(process)), start.FileName }.Index())
            start.ArgumentList.Insert(index, part);
        start.FileName = InstalledProgram.PathOf("ip");
        foreach (string variable in ProxyVariables)
            start.Environment.Remove(variable);
    }

    /// <summary>Cuts or restores the connection between two sets of machines. A cut drops packets silently.</summary>
    public Task ConnectAsync(
        ImmutableArray<string> these, ImmutableArray<string> those, bool isConnected, CutDirections directions = CutDirections.Both) =>
        SetCutAsync(new(these, those, directions), isConnected);

    /// <summary>Adds or heals a cut. Concurrent calls take turns.</summary>
    public async Task SetCutAsync(MachineCut cut, bool isConnected)
    {
        await _cutTurn.WaitAsync();
        try
        {
            if (isConnected)
                _cuts.Heal(cut);
            else
                _cuts.Add(cut);
            await ApplyAsync(cut);
        }
        finally
        {
            _cutTurn.Release();
        }
    }

    /// <summary>Removes the namespaces. Their processes must have exited.</summary>
    public async ValueTask DisposeAsync()
    {
        await LabNamespaces.RemoveAsync();
        _cutTurn.Dispose();
    }

    private async Task ApplyAsync(MachineCut cut)
    {
        LabMachine[] affected = [.. _machines.Where(machine => cut.Machines.Contains(machine.Name) || cut.From.Contains(machine.Name))];
        await Task.WhenAll(affected.Select(IsolateAsync));
        foreach (LabMachine machine in affected)
            RecordCuts(machine);
    }

    private Task IsolateAsync(LabMachine machine) => _topology.IsolateAsync(
        machine,
        [.. _machines.Where(other => _cuts.Drops(machine.Name, other.Name))],
        [.. _machines.Where(other => _cuts.Drops(other.Name, machine.Name))]);

    private void RecordCuts(LabMachine machine)
    {
        string others = _cuts.Describe(machine.Name);
        if (others == _shownCuts[machine])
            return;
        _shownCuts[machine] = others;
        _eventLog.Add(machine.Name, others.Length == 0 ? LabEventKind.Healed : LabEventKind.Cut, others);
    }

    private LabMachine Of(string process) => _machines.First(machine => machine.Runs.Contains(process));
}
