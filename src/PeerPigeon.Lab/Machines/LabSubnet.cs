using System.Net;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// Chooses a private IPv4 subnet for the machines. Their packets never leave the namespaces; the host's subnets are avoided only to keep logs
/// unambiguous.
/// </summary>
internal static class LabSubnet
{
    /// <summary>Returns the first three octets of the subnet.</summary>
    public static string Choose() => Choose(
        [.. LocalNetwork.List().Interfaces
            .SelectMany(card => card.Addresses)
            .Where(address => address.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork)
            .Select(address => (address.Address, address.PrefixLength))]);

    /// <inheritdoc cref="Choose()" />
    /// <param name="used">The host's addresses and their prefix lengths.</param>
    public static string Choose(IReadOnlyList<(IPAddress Address, int Bits)> used)
    {
        string[] all = [.. Enumerable.Range(77, 100).Select(number => $"10.{number}.0"), "172.27.77", "192.168.177", "198.18.77"];
        return all.FirstOrDefault(subnet => !used.Any(other => Overlap($"{subnet}.0", 24, other.Address, other.Bits)), all[^1]);
    }

    private static bool Overlap(string subnet, int bits, IPAddress address, int otherBits) =>
        Number(IPAddress.Parse(subnet)) >> (32 - Math.Min(bits, otherBits)) == Number(address) >> (32 - Math.Min(bits, otherBits));

    private static ulong Number(IPAddress address) => BitConverter.ToUInt32([.. address.GetAddressBytes().Reverse()]);
}
