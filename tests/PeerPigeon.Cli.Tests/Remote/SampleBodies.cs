using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary>Complete responses, of which a test changes the fields that it is about.</summary>
internal static class SampleBodies
{
    private static readonly NetworkName Chain = NetworkName.Parse("chain");

    public static StatusBody Status { get; } = StatusBody.Of(
        new MeshStatus { PeerId = PeerId.Parse(new('a', 40)), NetworkName = Chain, OriginalNetworkName = Chain, Connected = true }, problems: []);

    public static PeerBody Peer { get; } = PeerBody.Of(
        new MeshPeer(PeerId.Parse(new('b', 40)), Chain, "connected", "outgoing", "direct", ConnectedAt: 0, Agent: null, BytesIn: 0, BytesOut: 0),
        member: null);

    public static MemberBody Member { get; } = new(
        new('b', 40), "edge", Tags: [], Roles: [], "member", "direct", LastSeen: null, Chain.Value, Agent: null, Capabilities: [], Suspected: false,
        Verified: true);
}
