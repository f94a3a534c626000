using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Recovery of a mesh after its network actor fails.</summary>
public sealed class NetworkFaultTests : IDisposable
{
    private const string Network = "/user/*/networks/team";
    private readonly MeshBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(Network)]
    [InlineData(Network + "/router")]
    public void A_network_whose_actor_threw_is_joined_again(string failing)
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1));

        _bench.Actors.Fail(failing);
        Assert.Empty(_bench.Mesh.GetPeers());
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));
        FakeLink again = _bench.LinkWith(Peer(2));

        Assert.NotNull(link.Closed);
        Assert.Null(again.Closed);
        Assert.Equal(Peer(2), Assert.Single(_bench.Mesh.GetPeers()).PeerId);
    }

    [Fact]
    public void A_network_that_is_left_after_its_actor_threw_is_not_joined_again()
    {
        _bench.Connect();
        _bench.Actors.Fail(Network);

        _bench.Run(() => _bench.Mesh.DisconnectAsync());
        _bench.Mesh.SetNetworkName("other");
        _bench.Connect();
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));
        _bench.OfferBy(Peer(1), "team");

        Assert.Empty(_bench.Actors.Links.Attempts);
    }
}
