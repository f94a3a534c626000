using System.Net;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab.Routers;

/// <summary>The address plan of a lab with routers. It uses the ranges reserved for benchmarks (RFC 2544) and documentation (RFC 3849).</summary>
/// <remarks>
/// <code>
/// LAN of router N    198.18.N.0/24 if public, 198.19.N.0/24 behind NAT, and 2001:db8:N::/64; the backbone is router 0
/// host 1             the router itself
/// hosts 2 to 51      machines
/// hosts 101 to 250   uplinks of other routers, three addresses each
/// </code>
/// </remarks>
internal static class RouterAddresses
{
    /// <summary>The host number of a router in its own LAN.</summary>
    public const int Gateway = 1;

    private const int UplinkBase = 100, UplinkAddresses = 3;

    public static int HostOf(LabMachine machine) => Gateway + machine.Number;

    /// <summary>The host number of a router in the LAN of its uplink, after it was renumbered so many times.</summary>
    public static int HostOf(LabRouter router, int renumbered = 0) => UplinkBase + renumbered % UplinkAddresses * LabRouter.Max + router.Number;

    public static IPAddress Of(LabRouter lan, IpFamilies family, int host) => IPAddress.Parse(
        family == IpFamilies.IPv6 ? $"2001:db8:{lan.Number}::{host}" : $"198.{(lan.Kind == RouterKind.Public ? 18 : 19)}.{lan.Number}.{host}");

    /// <summary>An address with its prefix length; host 0 gives the subnet.</summary>
    public static string WithPrefix(LabRouter lan, IpFamilies family, int host) => $"{Of(lan, family, host)}/{(family == IpFamilies.IPv6 ? 64 : 24)}";
}
