using Akka.Event;
using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Tests;

public sealed class LinkHandshakesTests
{
    private readonly LinkBench _bench = new("");
    private readonly Listener _self = new(), _network = new();
    private readonly LinkHandshakes _handshakes;

    public LinkHandshakesTests() => _handshakes = new(_bench.Mesh, _bench.Remote, _self, _network, NoLogger.Instance);

    [Fact]
    public void Repeated_offer_starts_no_new_handshake()
    {
        Answer("""{"type":"fake-offer","attempt":"1"}""");
        Answer("""{"type":"fake-offer","attempt":"1"}""");

        Assert.False(Assert.Single(_bench.Transport.Attempts).IsDisposed);
    }

    [Fact]
    public void New_offer_cancels_the_running_handshake_without_counting_a_failure()
    {
        Answer("""{"type":"fake-offer","attempt":"1"}""");
        Answer("""{"type":"fake-offer","attempt":"2"}""");

        Assert.Equal([true, false], _bench.Transport.Attempts.Select(attempt => attempt.IsDisposed));
        Assert.Empty(_network.Messages);
    }

    [Fact]
    public void Peer_without_a_common_transport_fails_the_handshake()
    {
        _handshakes.Offer(new(LinkNeed.None, _bench.Mesh.Self, ["other/1"]));

        Assert.Equal("no kind of link in common", _network.Only<HandshakeFailed>().Reason);
    }

    [Fact]
    public void Answer_is_ignored_as_stale_when_the_remote_peer_made_the_offer()
    {
        Answer("""{"type":"fake-offer","attempt":"1"}""");
        _handshakes.OnSignal(new(SignalKind.Answer, FakeTransport.Json("""{"type":"fake-answer"}""")));

        Assert.Equal(1, _bench.Mesh.Counters.Drops(DropReason.StaleSignal));
        Assert.Empty(_bench.Transport.Last.Signals);
    }

    private void Answer(string offer) => _handshakes.Answer(new(_bench.Transport, FakeTransport.Json(offer), _bench.Mesh.Self, []));
}
