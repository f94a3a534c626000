using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Benchmarks;

/// <summary>A public hub and machines behind routers, in network namespaces. Add all machines, then call <see cref="StartAsync"/>.</summary>
internal sealed class Testbed(CancellationToken stop) : IAsyncDisposable
{
    // Office firewalls allow only ports 80 and 443.
    private const int HubPort = 80;

    private readonly List<LabRouter> _routers = [];
    private readonly List<LabMachine> _machines = [];
    private readonly List<IAsyncDisposable> _processes = [];
    private LabMachines? _lab;
    private LabMachine? _hub;

    /// <summary>The IPv4 bytes that a process's machine has sent and received.</summary>
    public static long CountIpBytes(ChildProcess process)
    {
        // A line of names, and a line of values.
        string[][] lines =
        [
            .. File.ReadLines($"/proc/{process.Id}/net/netstat").Select(line => line.Split(' ')).Where(fields => fields[0] == "IpExt:"),
        ];
        return lines[0].Zip(lines[1]).Where(field => field.First is "InOctets" or "OutOctets")
            .Sum(field => long.Parse(field.Second, CultureInfo.InvariantCulture));
    }

    /// <summary>Limits the traffic to a machine, on the backbone. A limit at the sender would block its socket instead of dropping packets.</summary>
    public static async Task LimitRateToAsync(LabMachine machine, int kilobits, int bufferMillis)
    {
        string limit = $"tbf rate {kilobits}kbit burst {Math.Max(3_200, kilobits)} latency {bufferMillis}ms";
        await NetworkTool.RunAsync("tc", ["-n", LabNamespaces.Backbone], [$"qdisc add dev {RouterCommands.Port(machine.Router!)} root {limit}"]);
    }

    public LabRouter AddRouter(RouterKind kind, IpFamilies families = IpFamilies.IPv4)
    {
        _routers.Add(new(_routers.Count + 1, $"router{_routers.Count + 1}", kind, families, LabRouter.Backbone));
        return _routers[^1];
    }

    /// <summary>Adds a machine. The delay and the loss apply in each direction.</summary>
    public LabMachine AddMachine(LabRouter router, double delayMillis = 0, double loss = 0)
    {
        string name = $"machine{_machines.Count + 1}";
        _machines.Add(new(_machines.Count + 1, name, [name], new(TimeSpan.FromMilliseconds(delayMillis), TimeSpan.Zero, loss), router));
        return _machines[^1];
    }

    public async Task StartAsync()
    {
        _hub = AddMachine(AddRouter(RouterKind.Public, IpFamilies.Both));
        LabPlan plan = new("this benchmark", "", Hocon.HoconValue.Parse(""), [], []) { Routers = [.. _routers], Machines = [.. _machines] };
        try
        {
            _lab = await LabMachines.CreateAsync(plan, new(), stop);
        }
        catch (CliException unavailable)
        {
            throw new MissingToolException(unavailable.Message);
        }

        await StartHubAsync(_hub);
    }

    public IPAddress AddressOf(LabMachine machine) => _lab!.AddressOf(machine.Name);

    /// <summary>Changes the start info so that the program runs on a machine.</summary>
    public ProcessStartInfo On(LabMachine machine, ProcessStartInfo start)
    {
        _lab!.RunInMachine(machine.Name, start);
        return start;
    }

    /// <summary>Runs a program on a machine until the testbed is disposed.</summary>
    public ChildProcess Start(LabMachine machine, ProcessStartInfo start, Action<string>? onOutput = null)
    {
        ChildProcess process = Tool.Start(On(machine, start), onOutput);
        _processes.Add(process);
        return process;
    }

    /// <summary>The URL at which a machine reaches the hub.</summary>
    public string HubUrlFor(LabMachine machine) => $"http://{new IPEndPoint(_lab!.AddressesOf(_hub!.Name, machine.Name).First(), HubPort)}";

    /// <summary>Drops all packets between a machine and all others, including the hub's, for a time.</summary>
    public async Task IsolateAsync(LabMachine machine, TimeSpan duration)
    {
        ImmutableArray<string> others = [.. _machines.Where(other => other != machine).Select(other => other.Name)];
        await _lab!.ConnectAsync([machine.Name], others, isConnected: false);
        await Task.Delay(duration, stop);
        await _lab.ConnectAsync([machine.Name], others, isConnected: true);
    }

    /// <summary>Starts a peer on each of two machines, in a network of their own.</summary>
    public (TestbedPeer, TestbedPeer) StartPair(LabMachine one, LabMachine other) => (Join(one, one.Name), Join(other, one.Name));

    public TestbedPeer Join(LabMachine machine, string network, params string[] options)
    {
        TestbedPeer peer = new(On(machine, Tool.Pigeon(["join", HubUrlFor(machine), "--network", network, "--no-fallback", .. options])), stop);
        _processes.Add(peer);
        return peer;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable process in _processes)
            await process.DisposeAsync();
        if (_lab is not null)
            await _lab.DisposeAsync();
    }

    private async Task StartHubAsync(LabMachine machine)
    {
        TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ChildProcess process = Start(machine, Tool.Pigeon("hub", "--listen", $"http://[::]:{HubPort}"), line =>
        {
            if (line.StartsWith("""{"event":"ready",""", StringComparison.Ordinal))
                ready.TrySetResult();
        });
        if (await Task.WhenAny(ready.Task, process.Exited).WaitAsync(stop) != ready.Task)
            throw await Tool.ExitErrorAsync(process);
    }
}
