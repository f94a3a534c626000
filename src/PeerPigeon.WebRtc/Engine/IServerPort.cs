using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>
/// What <see cref="IceServers"/> need of their endpoint. <see cref="Post"/>, <see cref="Trouble"/>, <see cref="Delay"/> and
/// <see cref="ResolveAsync"/> from any thread, the rest on its own.
/// </summary>
internal interface IServerPort
{
    /// <summary>Whether the machine has no IPv4 address but loopback. From any thread.</summary>
    bool IsIPv6Only => false;

    /// <summary>Runs something on the endpoint's thread.</summary>
    void Post(Action<long> action);

    /// <summary>Something is wrong with a server; in words.</summary>
    void Trouble(string what);

    /// <summary>Time passes.</summary>
    Task Delay(TimeSpan time);

    /// <summary>The addresses that a name stands for now.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">It stands for none, or nobody can be asked.</exception>
    Task<IPAddress[]> ResolveAsync(string host) => Dns.GetHostAddressesAsync(host);

    /// <summary>Sends a datagram from the socket.</summary>
    void Send(UdpAddress to, ReadOnlySpan<byte> datagram);

    /// <summary>A datagram came through a relay.</summary>
    void Relayed(IcePath path, Span<byte> datagram);

    /// <summary>There are other candidates.</summary>
    void Announce(long now);
}
