using System.Collections.Immutable;
using System.Net;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>The settings under <c>peerpigeon.webrtc</c>.</summary>
internal sealed record WebRtcSettings(RtcStackOptions Stack, WebRtcLinkOptions Links, NatTraversalOptions Traversal)
{
    public static WebRtcSettings Read(SettingsReader read)
    {
        string bind = read.Text("webrtc.bind");
        if (!IPAddress.TryParse(bind, out IPAddress? address))
            throw new ConfigurationException($"peerpigeon.webrtc.bind ({bind}) must be an IP address; \"::\" is every address of this machine");
        if (HostText.IsPort(bind))
            throw new ConfigurationException($"peerpigeon.webrtc.bind ({bind}) must be an IP address; the port belongs in peerpigeon.webrtc.port");

        RelayUse relay = read.OneOf<RelayUse>("webrtc.relay");
        var stack = new RtcStackOptions
        {
            Bind = address,
            Port = read.Count("webrtc.port", 0, ushort.MaxValue),
            Dtls = read.OneOf<WebRtc.DtlsProvider>("webrtc.dtls"),
            IceServers = IceServers(read),
            RelayOnly = relay == RelayUse.Always,
        };
        stack = read.OneOf<Choice>("webrtc.loopback") switch
        {
            Choice.On => stack with { Loopback = true },
            Choice.Off => stack with { Loopback = false },
            _ => IPAddress.IsLoopback(address) ? stack with { Loopback = true } : stack,
        };
        var links = new WebRtcLinkOptions
        {
            HandshakeTimeout = read.Time("webrtc.handshake-timeout"),
            SendLimit = read.Size("webrtc.send-limit", 1 << 19, 1L << 30),
            MaxQueuedCandidates = read.Count("webrtc.queued-candidates", 1, 1024),
            MaxAttempts = read.Count("webrtc.attempts", 1, 1_000_000),
        };
        return new(
            stack, links,
            new NatTraversalOptions(
                UsesRelay: relay != RelayUse.Off, UsesIceServers: read.Switch("webrtc.hub-ice-servers"), IsRelayOnly: stack.RelayOnly));
    }

    private static ImmutableArray<RtcIceServer> IceServers(SettingsReader read) =>
    [
        .. read.Texts("webrtc.ice-servers").Select(text => RtcIceServer.TryParse(text, out RtcIceServer? server, out string? error)
            ? server
            : throw new ConfigurationException($"peerpigeon.webrtc.ice-servers: {error}")),
    ];

    private enum RelayUse
    {
        Auto,
        Off,
        Always,
    }

    private enum Choice
    {
        Auto,
        On,
        Off,
    }
}
