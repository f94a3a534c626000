using static PeerPigeon.Lab.Routers.RouterAddresses;

namespace PeerPigeon.Lab.Routers;

/// <summary>
/// The <c>ip</c> commands that configure routers and the hosts in their LANs. A router has a bridge <c>lan</c> and an uplink <c>wan</c>.
/// </summary>
internal static class RouterCommands
{
    /// <summary>Creates a router's LAN, with the ports and routes for the routers behind it.</summary>
    public static IEnumerable<string> Lan(LabRouter router, IReadOnlyList<LabRouter> all) =>
    [
        "link set lo up",
        // A bridge without a hardware address of its own takes that of a port, and would change it when a machine moves.
        $"link add lan address 02:00:00:00:01:{router.Number:x2} type bridge mcast_snooping 0",
        Up("lan"),
        .. router.EachFamily.SelectMany(family => Addresses("lan", router, family, Gateway)),
        .. all.Where(other => other.Uplink == router).Select(other => Attach(Port(other))),
        .. all.SelectMany(other => Routes(router, other)),
    ];

    /// <summary>Connects a router's <c>wan</c> to its uplink. The backbone has none, and silently drops packets for unknown networks.</summary>
    public static IEnumerable<string> Wan(LabRouter router) => router.Uplink is { } uplink
        ? [Up("wan"), .. router.EachFamily.SelectMany(family => Lease("wan", uplink, family, HostOf(router)))]
        : ["route add blackhole 0.0.0.0/0", "route add blackhole ::/0"];

    /// <summary>Gives an interface an address in a LAN and a default route, as DHCP would.</summary>
    public static IEnumerable<string> Lease(string device, LabRouter lan, IpFamilies family, int host) =>
        [.. Addresses(device, lan, family, host), $"route replace default via {Of(lan, family, Gateway)} dev {device}"];

    /// <summary>Adds a port to the router's LAN.</summary>
    public static string Attach(string port) => $"link set {port} master lan addrgenmode none up";

    public static string Up(string device) => $"link set {device} addrgenmode none up";

    /// <summary>The name of the interface at the other end of a router's <c>wan</c>.</summary>
    public static string Port(LabRouter router) => $"r{router.Number}";

    // Neighbour discovery needs a link-local address. A generated one would be unusable until duplicate address detection ends.
    private static IEnumerable<string> Addresses(string device, LabRouter lan, IpFamilies family, int host) => family == IpFamilies.IPv6
        ? [$"addr add fe80::{host}/64 dev {device} nodad", $"addr add {WithPrefix(lan, family, host)} dev {device} nodad"]
        : [$"addr add {WithPrefix(lan, family, host)} dev {device}"];

    // Routes to the subnets of a router that is somewhere behind this one. IPv4 subnets behind NAT are not routed.
    private static IEnumerable<string> Routes(LabRouter router, LabRouter target)
    {
        LabRouter? nextHop = target;
        while (nextHop is not null && nextHop.Uplink != router)
            nextHop = nextHop.Uplink;
        return nextHop is null ? [] : target.EachFamily
            .Where(family => family == IpFamilies.IPv6 || target.Kind == RouterKind.Public)
            .Select(family => $"route add {WithPrefix(target, family, 0)} via {Of(router, family, HostOf(nextHop))}");
    }
}
