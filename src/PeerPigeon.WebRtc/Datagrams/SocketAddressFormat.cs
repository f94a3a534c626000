using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Reads and writes native socket addresses (sockaddr_in, sockaddr_in6). The first two bytes hold the family, which differs per system and is left to
/// the caller; the rest is the same everywhere.
/// </summary>
internal static class SocketAddressFormat
{
    public const int IPv4Bytes = 16;
    public const int IPv6Bytes = 28;

    private const int PortAt = 2;
    private const int IPv4At = 4;
    private const int FlowAt = 4;
    private const int IPv6At = 8;
    private const int ScopeAt = 24;

    public static UdpAddress Read(ReadOnlySpan<byte> address, bool isIPv6)
    {
        ushort port = BinaryPrimitives.ReadUInt16BigEndian(address[PortAt..]);
        if (!isIPv6)
            return UdpAddress.FromIPv4(BinaryPrimitives.ReadUInt32BigEndian(address[IPv4At..]), port);
        return new(BinaryPrimitives.ReadUInt128BigEndian(address[IPv6At..]), port, BitConverter.ToUInt32(address[ScopeAt..]));
    }

    /// <summary>Reads the sender that a receive stored in <paramref name="address"/>, and prepares it for the next receive.</summary>
    /// <param name="address">Was created for <paramref name="socketFamily"/>.</param>
    /// <param name="socketFamily">The family of the receiving socket.</param>
    /// <remarks>On macOS a dual-mode socket reports an IPv4 sender as a shorter sockaddr_in, not as a mapped IPv6 address.</remarks>
    public static UdpAddress TakeSender(SocketAddress address, AddressFamily socketFamily)
    {
        UdpAddress sender = Read(address.Buffer.Span, address.Family == AddressFamily.InterNetworkV6);
        address.Size = SizeOf(socketFamily);
        return sender;
    }

    /// <returns>False if a socket of IPv4 cannot reach <paramref name="to"/>.</returns>
    public static bool TryWrite(UdpAddress to, Span<byte> address, bool isIPv6)
    {
        BinaryPrimitives.WriteUInt16BigEndian(address[PortAt..], to.Port);
        if (!isIPv6)
        {
            BinaryPrimitives.WriteUInt32BigEndian(address[IPv4At..], (uint)to.Ip);
            return to.IsIPv4;
        }

        address.Slice(FlowAt, sizeof(uint)).Clear();
        BinaryPrimitives.WriteUInt128BigEndian(address[IPv6At..], to.Ip);
        BitConverter.TryWriteBytes(address[ScopeAt..], to.Scope);
        return true;
    }

    /// <summary>Bytes of an address of <paramref name="family"/>.</summary>
    public static int SizeOf(AddressFamily family) => family == AddressFamily.InterNetworkV6 ? IPv6Bytes : IPv4Bytes;
}
