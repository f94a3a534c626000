using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Transport;

/// <summary>Finds hosts in options and settings that parse as IP addresses, but cannot be what the user meant.</summary>
internal static class HostText
{
    /// <summary>
    /// Whether a port was written in place of a host. .NET reads the number 3478 as the address 0.0.13.150, which no machine can have;
    /// both spellings are recognized, because <see cref="Uri"/> converts the first to the second.
    /// </summary>
    public static bool IsPort(string host) => IPAddress.TryParse(host, out IPAddress? address)
        && address.AddressFamily == AddressFamily.InterNetwork
        && address.GetAddressBytes() is [0, 0, _, _] and not [0, 0, 0, 0];

    /// <summary>Whether it is 0.0.0.0 or ::, on which a socket can listen but to which other machines cannot connect.</summary>
    public static bool IsWildcard(string host) =>
        IPAddress.TryParse(host, out IPAddress? address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
}
