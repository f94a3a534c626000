using System.Net;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab.Routers;

/// <summary>The topology of a lab with routers: a tree of LANs below a backbone, with a namespace for each router.</summary>
internal sealed class RoutedTopology(LabPlan plan, VirtualCables cables) : ILabTopology
{
    private const string EnableForwarding = "echo 1 >/proc/sys/net/ipv4/ip_forward && echo 1 >/proc/sys/net/ipv6/conf/all/forwarding";

    private readonly Dictionary<LabMachine, LabRouter> _behind = plan.Machines.ToDictionary(machine => machine, machine => machine.Router!);
    private readonly Dictionary<LabRouter, int> _renumbered = [];

    public async Task BuildAsync(CancellationToken stop)
    {
        await NetworkTool.RunAsync("nft", ["--version"]);
        if (plan.Steps.OfType<LabStep.Renumber>().Any())
            await NetworkTool.RunAsync("conntrack", ["--version"]);

        LabRouter[] routers = [LabRouter.Backbone, .. plan.Routers];
        await LabNamespaces.CreateAsync([.. routers.Select(Namespace), .. plan.Machines.Select(LabNamespaces.Of)]);
        await cables.CreateAsync(plan.Machines, machine => Namespace(machine.Router!));
        await LabNamespaces.ConfigureAsync(
            LabNamespaces.Backbone,
            plan.Routers.Select(router =>
                $"link add {RouterCommands.Port(router)} netns {Namespace(router.Uplink!)} type veth peer name wan netns {Namespace(router)}"));
        await Parallel.ForEachAsync(routers, stop, async (router, _) => await StartAsync(router));
        await Parallel.ForEachAsync(plan.Machines, stop, async (machine, _) => await AttachAsync(machine));
    }

    public IPAddress AddressOf(LabMachine machine) => AddressOf(machine, _behind[machine].EachFamily.First());

    public IPAddress ListenAddressOf(LabMachine machine) => _behind[machine].Has(IpFamilies.IPv6) ? IPAddress.IPv6Any : IPAddress.Any;

    /// <remarks>One address in a family that the client has wherever it moves. If there is no such family, both, the usable one first.</remarks>
    public IEnumerable<IPAddress> AddressesOf(LabMachine server, LabMachine client)
    {
        LabRouter[] visited = [client.Router!, .. plan.Steps.OfType<LabStep.Move>().Where(move => move.Machine == client).Select(move => move.To)];
        IpFamilies[] offered = [.. _behind[server].EachFamily.OrderByDescending(_behind[client].Has)];
        IpFamilies[] lasting = [.. offered.Where(family => visited.All(router => router.Has(family))).Take(1)];
        return (lasting.Length > 0 ? lasting : offered).Select(family => AddressOf(server, family));
    }

    public Task IsolateAsync(LabMachine machine, IReadOnlyCollection<LabMachine> receivers, IReadOnlyCollection<LabMachine> senders) =>
        LoadRulesAsync(LabNamespaces.Of(machine), FirewallRules.Cut(machine, senders));

    /// <summary>Unplugs a machine and plugs it into the LAN of another router. It loses its addresses and gets new ones.</summary>
    public async Task MoveAsync(LabMachine machine, LabRouter to)
    {
        await LabNamespaces.ConfigureAsync(LabNamespaces.Of(machine), ["link set eth0 down", "addr flush dev eth0"]);
        await cables.MoveAsync(machine, Namespace(_behind[machine]), Namespace(to));
        _behind[machine] = to;
        await AttachAsync(machine);
    }

    /// <summary>Gives a router another external IPv4 address, and flushes its NAT mappings and firewall state.</summary>
    public async Task RenumberAsync(LabRouter router)
    {
        int before = _renumbered.GetValueOrDefault(router);
        _renumbered[router] = before + 1;
        await LabNamespaces.ConfigureAsync(
            Namespace(router),
            [
                $"addr del {RouterAddresses.WithPrefix(router.Uplink!, IpFamilies.IPv4, RouterAddresses.HostOf(router, before))} dev wan",
                .. RouterCommands.Lease("wan", router.Uplink!, IpFamilies.IPv4, RouterAddresses.HostOf(router, before + 1)),
            ]);
        await NetworkTool.RunAsync("ip", ["netns", "exec", Namespace(router), "conntrack", "--flush"]);
    }

    private async Task StartAsync(LabRouter router)
    {
        await NetworkTool.RunAsync("ip", ["netns", "exec", Namespace(router), "/bin/sh", "-c", EnableForwarding]);
        await LabNamespaces.ConfigureAsync(Namespace(router), [.. RouterCommands.Lan(router, plan.Routers), .. RouterCommands.Wan(router)]);
        if (router.Kind != RouterKind.Public)
            await LoadRulesAsync(Namespace(router), FirewallRules.Of(router.Kind));
        if (router.Drops != DroppedPackets.None)
            await LoadRulesAsync(Namespace(router), FirewallRules.Of(router.Drops));
    }

    private async Task AttachAsync(LabMachine machine)
    {
        LabRouter router = _behind[machine];
        await LabNamespaces.ConfigureAsync(Namespace(router), [RouterCommands.Attach(VirtualCables.Port(machine))]);
        // With segmentation offload, a router would see several datagrams as one large packet.
        if (plan.Routers.Any(other => other.Drops != DroppedPackets.None))
            await LabNamespaces.ConfigureAsync(LabNamespaces.Of(machine), ["link set eth0 gso_max_segs 1"]);
        await LabNamespaces.ConfigureAsync(
            LabNamespaces.Of(machine),
            [
                "link set lo up", RouterCommands.Up("eth0"),
                .. router.EachFamily.SelectMany(family => RouterCommands.Lease("eth0", router, family, RouterAddresses.HostOf(machine))),
            ]);
    }

    private IPAddress AddressOf(LabMachine machine, IpFamilies family) =>
        RouterAddresses.Of(_behind[machine], family, RouterAddresses.HostOf(machine));

    private static async Task LoadRulesAsync(string space, string rules) =>
        await NetworkTool.PipeAsync("ip", ["netns", "exec", space, "nft", "-f", "-"], rules);

    // A machine's name cannot contain a dot, so a router may have the same name as a machine.
    private static string Namespace(LabRouter router) =>
        router == LabRouter.Backbone ? LabNamespaces.Backbone : $"{LabNamespaces.Backbone}-router.{router.Name}";
}
