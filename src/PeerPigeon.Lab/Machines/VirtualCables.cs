using System.Collections.Immutable;
using System.Globalization;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// Creates each machine's virtual Ethernet cable, with its bandwidth, delay and loss. One end is the machine's <c>eth0</c>; the other is a port in
/// the namespace of a bridge.
/// </summary>
/// <param name="changing">The machines whose lines change during the run.</param>
internal sealed class VirtualCables(params IReadOnlyCollection<string> changing)
{
    private readonly Dictionary<string, ImpairmentRelay> _relays = new(StringComparer.Ordinal);
    private bool _hasNetem;

    /// <summary>The mechanism that emulates delay and loss; null if no machine has any.</summary>
    public string? ImpairmentMethod { get; private set; }

    /// <summary>The name of the interface at the bridge's end.</summary>
    public static string Port(LabMachine machine) => $"m{machine.Number}";

    /// <summary>Creates the cables, with both ends down.</summary>
    /// <param name="machines">All machines.</param>
    /// <param name="bridgeOf">The namespace that gets a machine's port.</param>
    public async Task CreateAsync(ImmutableArray<LabMachine> machines, Func<LabMachine, string> bridgeOf)
    {
        LabMachine[] impaired = [.. machines.Where(machine => !machine.Impairment.IsNone || changing.Contains(machine.Name))];
        // The queue of netem counts packets, also those that it only delays, so it cannot be the queue of a slow line.
        bool needsRelay = changing.Count > 0 || impaired.Any(machine => machine.Impairment.BitsPerSecond is not null);
        _hasNetem = impaired.Length > 0 && !needsRelay && await HasNetemAsync();
        LabMachine[] relayed = _hasNetem ? [] : impaired;
        foreach (LabMachine machine in relayed)
            await RelayAsync(machine, bridgeOf(machine));
        await LabNamespaces.ConfigureAsync(
            LabNamespaces.Backbone,
            machines.Except(relayed).Select(
                machine => $"link add {Port(machine)} netns {bridgeOf(machine)} type veth peer name eth0 netns {LabNamespaces.Of(machine)}"));
        if (_hasNetem)
            await Task.WhenAll(impaired.Select(machine => ShapeBothEndsAsync(machine, bridgeOf(machine))));
        string relay = needsRelay ? "a userspace relay" : "a userspace relay, because this kernel has no netem";
        string method = _hasNetem ? "netem" : relay;
        ImpairmentMethod = impaired.Length == 0 ? null : method;
    }

    /// <summary>Changes the line of a machine that was declared as changing.</summary>
    public void Change(string machine, NetworkImpairment line) => _relays[machine].Change(line);

    /// <summary>Moves a machine's port to another namespace, where it arrives down and outside any bridge.</summary>
    public async Task MoveAsync(LabMachine machine, string from, string to)
    {
        await LabNamespaces.ConfigureAsync(from, [$"link set {Port(machine)} netns {to}"]);
        // An interface loses its queueing discipline when it changes namespace.
        if (_hasNetem && !machine.Impairment.IsNone)
            await ShapeAsync(to, Port(machine), machine.Impairment);
    }

    private static async Task<bool> HasNetemAsync()
    {
        try
        {
            await NetworkTool.RunAsync("tc", ["-n", LabNamespaces.Backbone, "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"]);
            return true;
        }
        catch (LabException)
        {
            return false;
        }
    }

    // One tap is the machine's interface, the other one is its port at the bridge.
    private async Task RelayAsync(LabMachine machine, string bridge)
    {
        string card = $"pl{Environment.ProcessId}-{machine.Number}a", port = $"pl{Environment.ProcessId}-{machine.Number}b";
        ImpairmentRelay relay = new(machine.Impairment);
        relay.Start(Tap.Create(card), Tap.Create(port));
        _relays[machine.Name] = relay;
        await NetworkTool.RunAsync(
            "ip", [], [$"link set {card} netns {LabNamespaces.Of(machine)} name eth0", $"link set {port} netns {bridge} name {Port(machine)}"]);
    }

    // Without gso_max_segs netem would drop dozens of segments at once.
    private static async Task ShapeBothEndsAsync(LabMachine machine, string bridge)
    {
        await LabNamespaces.ConfigureAsync(LabNamespaces.Of(machine), ["link set eth0 gso_max_segs 1"]);
        await ShapeAsync(LabNamespaces.Of(machine), "eth0", machine.Impairment);
        await ShapeAsync(bridge, Port(machine), machine.Impairment);
    }

    // With a rate, even one that is never reached, netem keeps packets in order.
    private static async Task ShapeAsync(string space, string device, NetworkImpairment impairment)
    {
        double delay = impairment.Delay.TotalMilliseconds;
        double jitter = impairment.Jitter.TotalMilliseconds;
        double loss = impairment.Loss * 100;
        string netem = string.Create(
            CultureInfo.InvariantCulture, $"root netem limit 20000 delay {delay:0.###}ms {jitter:0.###}ms loss {loss:0.####}% rate 10gbit");
        await NetworkTool.RunAsync("tc", ["-n", space], [$"qdisc replace dev {device} {netem}"]);
    }
}
