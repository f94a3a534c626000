using Akka.Event;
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
    public void Another_offer_ends_the_handshake_under_way_and_is_no_failure()
    {
        Answer("""{"type":"fake-offer","attempt":"1"}""");
        Answer("""{"type":"fake-offer","attempt":"2"}""");

        Assert.Equal([true, false], _bench.Transport.Attempts.Select(attempt => attempt.IsDisposed));
        Assert.Empty(_network.Messages);
    }

    [Fact]
    public void A_peer_without_a_kind_of_link_in_common_fails_the_handshake()
    {
        _handshakes.Offer(new(LinkNeed.None, _bench.Mesh.Self, ["other/1"]));

        Assert.Equal("no kind of link in common", _network.Only<HandshakeFailed>().Reason);
    }

    [Fact]
    public void An_answer_to_an_offer_of_the_peer_is_stale()
    {
        Answer("""{"type":"fake-offer","attempt":"1"}""");
        _handshakes.OnSignal(new(SignalKind.Answer, FakeTransport.Json("""{"type":"fake-answer"}""")));

        Assert.Equal(1, _bench.Mesh.Counters.Drops(DropReason.StaleSignal));
        Assert.Empty(_bench.Transport.Last.Signals);
    }

    private void Answer(string offer) => _handshakes.Answer(new(_bench.Transport, FakeTransport.Json(offer), _bench.Mesh.Self, []));
}
