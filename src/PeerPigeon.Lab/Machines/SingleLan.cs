using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.Lab.Machines;

/// <summary>The topology of a lab without routers: all machines are on one bridge, in one IPv4 subnet.</summary>
internal sealed class SingleLan(ImmutableArray<LabMachine> machines, VirtualCables cables) : ILabTopology
{
    private readonly string _subnet = LabSubnet.Choose();

    public async Task BuildAsync(CancellationToken stop)
    {
        await LabNamespaces.CreateAsync([LabNamespaces.Backbone, .. machines.Select(LabNamespaces.Of)]);
        await cables.CreateAsync(machines, static _ => LabNamespaces.Backbone);
        stop.ThrowIfCancellationRequested();
        await LabNamespaces.ConfigureAsync(
            LabNamespaces.Backbone,
            [
                "link add br0 type bridge", "link set br0 addrgenmode none up",
                .. machines.Select(machine => $"link set {VirtualCables.Port(machine)} master br0 addrgenmode none up"),
                // Broadcasts would cross a cut. They are not needed, because every machine has static entries for its neighbours.
                .. machines.Select(machine => $"link set {VirtualCables.Port(machine)} type bridge_slave bcast_flood off mcast_flood off"),
            ]);
        await Task.WhenAll(machines.Select(machine => LabNamespaces.ConfigureAsync(LabNamespaces.Of(machine), Setup(machine))));
    }

    public IPAddress AddressOf(LabMachine machine) => IPAddress.Parse($"{_subnet}.{machine.Number}");

    public IPAddress ListenAddressOf(LabMachine machine) => AddressOf(machine);

    public IEnumerable<IPAddress> AddressesOf(LabMachine server, LabMachine client) => [AddressOf(server)];

    public Task IsolateAsync(LabMachine machine, IReadOnlyCollection<LabMachine> receivers, IReadOnlyCollection<LabMachine> senders) =>
        LabNamespaces.ConfigureAsync(LabNamespaces.Of(machine), Neighbours(machine, receivers));

    private IEnumerable<string> Setup(LabMachine machine) =>
    [
        "link set lo up",
        $"link set eth0 address {Hardware(machine)} addrgenmode none up",
        $"addr add {AddressOf(machine)}/24 dev eth0",
        .. Neighbours(machine, cutOff: []),
    ];

    // A frame for the sender's own hardware address is dropped by the bridge, which never sends a frame back through the port it came from.
    private IEnumerable<string> Neighbours(LabMachine machine, IReadOnlyCollection<LabMachine> cutOff) =>
        from other in machines
        where other != machine
        select $"neigh replace {AddressOf(other)} lladdr {Hardware(cutOff.Contains(other) ? machine : other)} dev eth0 nud permanent";

    private static string Hardware(LabMachine machine) => $"02:00:00:00:00:{machine.Number:x2}";
}
