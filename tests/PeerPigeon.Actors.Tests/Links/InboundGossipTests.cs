using PeerPigeon.Actors.Links;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class InboundGossipTests
{
    private readonly LinkBench _bench = new("scoring { frames-per-second = 10, frame-burst = 2 }");
    private readonly InboundGossip _gossip;

    public InboundGossipTests() => _gossip = new(_bench.Mesh, _bench.Remote.Id, _bench.Router, _bench.Clock);

    [Fact]
    public void Frames_beyond_the_burst_reach_the_router_later_and_in_order()
    {
        Take("1", "2", "3", "4");
        Assert.Equal(["1", "2"], Routed);

        _bench.Clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(["1", "2", "3", "4"], Routed);
    }

    [Fact]
    public void Frames_that_wait_when_the_link_ends_are_routed_at_once()
    {
        Take("1", "2", "3");

        _gossip.Flush();

        Assert.Equal(["1", "2", "3"], Routed);
    }

    [Fact]
    public void Session_packets_are_not_rate_limited()
    {
        for (var i = 0; i < 5; i++)
            _gossip.TakePacket(new InboundFrame(new byte[100], isBinary: true, owner: null));

        Assert.Equal(5, _bench.Router.Messages.OfType<NetworkRouterProtocol.LinkPacketReceived>().Count());
    }

    private IEnumerable<string> Routed => _bench.Router.Messages.Cast<NetworkRouterProtocol.RouteFrame>().Select(route => route.Frame.IdText);

    private void Take(params string[] ids)
    {
        foreach (string id in ids)
            _gossip.Take(
                Frames.Read(Frames.Json(_bench.Remote.Id, id: id)), new InboundFrame(ReadOnlyMemory<byte>.Empty, isBinary: false, owner: null));
    }
}
