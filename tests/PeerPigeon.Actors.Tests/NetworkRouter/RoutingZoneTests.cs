using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class RoutingZoneTests : IDisposable
{
    private readonly RouterBench _bench = new();
    private readonly PeerId _via = Peer(1), _one = Peer(0x20), _two = Peer(0x21), _far = Peer(0x23);

    public RoutingZoneTests()
    {
        foreach (PeerId peer in (PeerId[])[_via, _one, _two])
            _bench.Link(peer);
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Neighbour_gets_the_peers_behind_the_other_links_and_then_only_changes()
    {
        _bench.Notice(_one, new LinkControl.Zone([[_far.Prefix, _two.Prefix]]));
        _bench.Advance(3600);
        Assert.Equal([1, 1, 2], DistancesIn(Assert.Single(ZonesTo(_via))));
        Assert.Equal([null, 1, null], DistancesIn(Assert.Single(ZonesTo(_one))));

        _bench.Forget(_via);
        _bench.Unlink(_one);
        _bench.Advance(3600);
        Assert.Equal([null, 1, null], DistancesIn(Assert.Single(ZonesTo(_via))));

        int?[] DistancesIn(LinkControl.Zone zone) => [zone.DistanceTo(_one), zone.DistanceTo(_two), zone.DistanceTo(_far)];
    }

    [Fact]
    public void Zone_is_bounded_in_radius_and_size()
    {
        _bench.Notice(_one, new LinkControl.Zone([[101], [102], [103], [104], [105]]));
        _bench.Notice(_two, new LinkControl.Zone([[.. Enumerable.Range(200, LinkControl.Zone.MaxPeers).Select(prefix => (uint)prefix)]]));
        _bench.Advance(5);

        Assert.Equal([2, 1, 1, 1, 1], Assert.Single(ZonesTo(_two)).Rings.Select(ring => ring.Length));
        Assert.Equal([2, 62], Assert.Single(ZonesTo(_via)).Rings.Select(ring => ring.Length));
    }

    [Fact]
    public void Legacy_peer_gets_no_zone()
    {
        _bench.Link(_far, isNative: false);
        _bench.Advance(5);

        Assert.Empty(ZonesTo(_far));
    }

    [Theory, InlineData(1, false), InlineData(60, true)]
    public void Nearest_zone_is_preferred_unless_a_route_has_just_been_learned(int seconds, bool usesZone)
    {
        _bench.Tell(new LearnRoute(_far, _two, 1, 1));
        _bench.Notice(_two, new LinkControl.Zone([[101], [_far.Prefix]]));
        _bench.Notice(_one, new LinkControl.Zone([[_far.Prefix]]));
        _bench.Advance(seconds);

        Assert.Equal(usesZone ? _one : _two, FirstHopTo(_far));
    }

    [Fact]
    public void Answer_to_a_search_leads_around_a_neighbour_whose_zone_lies()
    {
        using EcdsaPeerKey key = EcdsaPeerKey.Create();
        _bench.Notice(_one, new LinkControl.Zone([[key.Id.Prefix]]));

        _bench.Arrive(Frames.Signed(key, Subtypes.Ack, new RouteNotice.Found(FrameId.FromText("search"), key.Id).Encode(), _via, "found"), _two);
        _bench.Advance(60);

        Assert.Equal(_two, FirstHopTo(key.Id));
    }

    private IEnumerable<LinkControl.Zone> ZonesTo(PeerId peer) => _bench.ControlSentTo(peer).OfType<LinkControl.Zone>();

    private PeerId FirstHopTo(PeerId peer)
    {
        _bench.Tell(new SendRouted(peer, Subtypes.Ack, RawJson.FromString("probe")));
        return Assert.Single([_via, _one, _two], hop => _bench.SentTo(hop).Any(frame => frame.To == peer));
    }
}
