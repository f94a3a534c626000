using System.Collections.Immutable;
using System.Net;
using Akka.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Join;

/// <summary>The link options from the command line. Options that are not given come from the settings.</summary>
/// <param name="Kind">The kind to offer.</param>
/// <param name="Udp">Address and port of the socket that carries webrtc links.</param>
/// <param name="IceServers">STUN and TURN servers, as written.</param>
internal sealed record LinkArguments(string? Kind, IPEndPoint? Udp, ImmutableArray<string> IceServers)
{
    public static LinkArguments None { get; } = new(null, null, []);

    /// <summary>Where direct links listen.</summary>
    public IPEndPoint? DirectListen { get; init; }

    /// <summary>The advertised URL of that listener.</summary>
    public string? DirectAdvertise { get; init; }

    /// <summary>The TCP port of LAN discovery.</summary>
    public int? LanPort { get; init; }

    /// <summary>Applies the options on top of the given settings. A peer that offers WebRTC still accepts direct offers.</summary>
    public Config ApplyTo(Config settings)
    {
        List<string> lines = [];
        if (Kind is not null)
            lines.Add(Kind == WebRtcLinkTransport.KindName ? "links = [webrtc, direct]" : "links = [direct]");
        if (Udp is not null)
            lines.Add($"webrtc {{ bind = \"{Udp.Address}\", port = {Udp.Port} }}");
        if (!IceServers.IsEmpty)
            lines.Add($"webrtc.ice-servers = [{string.Join(", ", IceServers.Select(Newtonsoft.Json.JsonConvert.ToString))}]");
        if (LanPort is not null)
            lines.Add($"lan.port = {LanPort}");
        if (DirectListen is not null)
            lines.Add($"direct.listen = [\"http://{DirectListen}\"]");
        if (DirectAdvertise is not null)
            lines.Add($"direct.advertise = [{Newtonsoft.Json.JsonConvert.ToString(DirectAdvertise)}]");
        return lines.Count == 0 ? settings : HoconConfig.Parse($"peerpigeon {{\n{string.Join("\n", lines)}\n}}").WithFallback(settings);
    }
}
