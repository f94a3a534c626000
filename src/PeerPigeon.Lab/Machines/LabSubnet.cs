using System.Net;
using System.Net.NetworkInformation;

namespace PeerPigeon.Lab.Machines;

/// <summary>
/// Private addresses for the machines of a lab. No packet of theirs leaves their namespaces; so that no reader confuses them, none is like one
/// of this machine.
/// </summary>
internal static class LabSubnet
{
    /// <summary>The first three numbers of the addresses.</summary>
    public static string Choose() => Choose(
        [.. NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Where(address => address.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork)
            .Select(address => (address.Address, address.PrefixLength))]);

    /// <inheritdoc cref="Choose()" />
    /// <param name="used">Addresses of this machine, and how many bits of each name its network.</param>
    public static string Choose(IReadOnlyList<(IPAddress Address, int Bits)> used)
    {
        string[] all = [.. Enumerable.Range(77, 100).Select(number => $"10.{number}.0"), "172.27.77", "192.168.177", "198.18.77"];
        return all.FirstOrDefault(subnet => !used.Any(other => Overlap($"{subnet}.0", 24, other.Address, other.Bits)), all[^1]);
    }

    private static bool Overlap(string subnet, int bits, IPAddress address, int otherBits) =>
        Number(IPAddress.Parse(subnet)) >> (32 - Math.Min(bits, otherBits)) == Number(address) >> (32 - Math.Min(bits, otherBits));

    private static ulong Number(IPAddress address) => BitConverter.ToUInt32([.. address.GetAddressBytes().Reverse()]);
}
