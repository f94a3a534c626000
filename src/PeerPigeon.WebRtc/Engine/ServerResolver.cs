using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>A STUN or TURN server of an endpoint.</summary>
internal interface IEndpointServer
{
    IceServerAddress Address { get; }

    /// <summary>Whether the endpoint no longer uses it. From any thread.</summary>
    bool IsRemoved { get; }

    /// <summary>Whether its failures are kept from the user.</summary>
    bool IsQuiet => false;
}

/// <summary>Resolves the host names of STUN and TURN servers in the background, and delivers the result on the endpoint's thread.</summary>
/// <param name="local">Where the endpoint is bound.</param>
internal sealed class ServerResolver(UdpAddress local, IIceServerHost host)
{
    private const int MaxPerFamily = 3;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(30);

    /// <summary>Tries until the name resolves or the server is removed.</summary>
    /// <param name="server">The server to resolve.</param>
    /// <param name="failed">An address to try after the others.</param>
    /// <param name="found">Gets the time and the addresses, the preferred one first.</param>
    public async Task ResolveAsync(IEndpointServer server, UdpAddress? failed, Action<long, IPEndPoint[]> found)
    {
        while (!server.IsRemoved && !await TryResolveAsync(server, failed, found))
            await host.Delay(RetryAfter);
    }

    /// <summary>Tries once.</summary>
    public async Task<bool> TryResolveAsync(IEndpointServer server, UdpAddress? failed, Action<long, IPEndPoint[]> found)
    {
        IceServerAddress address = server.Address;
        string trouble;
        try
        {
            if (Choose(await host.ResolveAsync(address.Host), failed?.ToIP()) is [_, ..] usable)
            {
                Deliver(server, [.. usable.Select(ip => new IPEndPoint(ip, address.Port))], found);
                return true;
            }

            trouble = $"ICE server {address.Host} has no address that {local} can reach";
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            trouble = $"ICE server {address.Host} cannot be resolved: {e.Message}";
        }

        if (!server.IsQuiet)
            host.Warn(trouble);
        return false;
    }

    /// <summary>Calls <paramref name="found"/> on the endpoint's thread, unless the server is removed by then.</summary>
    public void Deliver(IEndpointServer server, IPEndPoint[] where, Action<long, IPEndPoint[]> found) => host.Post(now =>
    {
        if (!server.IsRemoved)
            found(now, where);
    });

    // IPv4 comes first where the machine has it: many names have an IPv6 address that cannot be reached, and only IPv4 is usually translated.
    private IPAddress[] Choose(IPAddress[] all, IPAddress? failed) => all
        .Distinct()
        .Where(ip => ip.AddressFamily == AddressFamily.InterNetwork || (ip.AddressFamily == AddressFamily.InterNetworkV6 && !local.IsIPv4))
        .OrderBy(ip => ip.AddressFamily == AddressFamily.InterNetworkV6 != host.IsIPv6Only)
        .ThenBy(ip => ip.Equals(failed))
        .GroupBy(ip => ip.AddressFamily)
        .SelectMany(family => family.Take(MaxPerFamily))
        .ToArray();
}
