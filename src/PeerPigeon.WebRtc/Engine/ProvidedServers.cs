using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>ICE servers and a public address that an endpoint receives at run time, typically from the hub.</summary>
/// <param name="Servers">
/// STUN and TURN servers with valid URLs. A STUN server among them that does not answer is not reported, because the user did not choose it.
/// </param>
/// <param name="PublicAddress">
/// The address that a TCP server sees. With the socket's own port it makes a candidate that works behind a NAT that preserves ports, also
/// when no STUN server can be reached.
/// </param>
internal sealed record ProvidedServers(ImmutableArray<IceServer> Servers, IPAddress? PublicAddress)
{
    public static ProvidedServers None { get; } = new([], null);
}
