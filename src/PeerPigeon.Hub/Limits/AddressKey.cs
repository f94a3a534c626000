using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Hub;

/// <summary>
/// Maps an IP address to the key used for limits and bans. IPv6 addresses are grouped by /64 prefix, because one customer has a whole prefix.
/// </summary>
internal static class AddressKey
{
    private const int NetworkBytes = 8;

    /// <summary>The key for a socket's remote address; null if that is unknown.</summary>
    public static string? Of(string? address) => IPAddress.TryParse(address, out IPAddress? known) ? Of(known) : address;

    public static string Of(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4().ToString();
        if (address.AddressFamily != AddressFamily.InterNetworkV6 || IPAddress.IsLoopback(address))
            return address.ToString();
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        bytes[NetworkBytes..].Clear();
        return $"{new IPAddress(bytes)}/64";
    }
}
