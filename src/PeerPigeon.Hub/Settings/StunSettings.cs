using System.Collections.Immutable;
using System.Net;
using Akka.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary><c>peerpigeon.hub.stun</c>; <c>reference.conf</c> explains each value.</summary>
internal sealed record StunSettings(ImmutableArray<IPEndPoint> Listen, string? PublicHost, int? PublicPort)
{
    /// <returns>Null if STUN is off.</returns>
    public static StunSettings? From(HoconSettings hub)
    {
        StunSettings settings = new([.. hub.GetStringList("stun.listen").Select(ListenAddress)], null, null);
        if (hub.GetString("stun.public-address") is { Length: > 0 } text)
        {
            if (!RtcIceServer.TrySplit(text, defaultPort: 0, out string host, out int port))
                throw new ConfigurationException($"peerpigeon.hub.stun.public-address is '{text}' and must be HOST or HOST:PORT, IPv6 in brackets");
            if (HostText.IsWildcard(host))
            {
                throw new ConfigurationException(
                    $"peerpigeon.hub.stun.public-address is '{text}', which peers cannot send to; "
                    + "give this machine's public name or address, or omit it to use the host in their hub URL");
            }

            settings = settings with { PublicHost = host, PublicPort = port == 0 ? null : port };
        }

        return Read.Switch(hub, "stun.enabled", auto: hub.GetBoolean("nat-traversal")) ? settings : null;
    }

    private static IPEndPoint ListenAddress(string text) =>
        IPEndPoint.TryParse(text, out IPEndPoint? address) && text.EndsWith($":{address.Port}", StringComparison.Ordinal)
            ? address
            : throw new ConfigurationException($"peerpigeon.hub.stun.listen contains '{text}', which is not IP:PORT; write 0.0.0.0:3478 or [::]:3478");
}
