using System.Text;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Native neighbours that declare fewer capabilities, as an older release would.</summary>
public sealed class PartialNeighbourTests : IDisposable
{
    private readonly MeshBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(new[] { Capabilities.Topology, Capabilities.Probe, Capabilities.Members, Capabilities.Routing }, 0)]
    [InlineData(new[] { Capabilities.Topology, Capabilities.Probe, Capabilities.Members }, 2)]
    [InlineData(new[] { Capabilities.Topology, Capabilities.Probe, Capabilities.Routing }, 2)]
    public void Full_mesh_seeks_two_more_links_when_its_neighbours_lack_forwarding_capabilities(string[] capabilities, int offers)
    {
        _bench.Connect();
        foreach (int peer in (int[])[1, 2, 3])
            _bench.Deliver(
                _bench.LinkWith(Peer(peer)),
                Encoding.UTF8.GetString(new LinkControl.Hello("peerpigeon-actors/old", [.. capabilities], 3, 3).Encode()));

        foreach (int peer in (int[])[4, 5, 6])
        {
            _bench.DeliverFromHub($$"""
                {"type":"peer-discovered","data":{"peerId":"{{Peer(peer)}}","capabilities":["topology/1","probe/1","members/1","routing/1","fake/1"]},"fromPeerId":"system","networkName":"team"}
                """);
        }

        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(offers, _bench.Actors.Links.Attempts.Count(attempt => attempt.IsOffer));
    }
}
