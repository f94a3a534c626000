using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Penalties for neighbours that misbehave.</summary>
public sealed class ScoringTests : IDisposable
{
    private readonly MeshBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("no frame", Misbehaviour.Malformed, 11)]
    [InlineData(null, Misbehaviour.WrongNetwork, 6)]
    internal void Neighbour_that_misbehaves_too_often_is_disconnected_and_temporarily_banned(string? text, Misbehaviour kind, int times)
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1));
        Greet(link);
        for (var i = 0; i < times - 1; i++)
            _bench.Deliver(link, text ?? Frames.Json(Peer(1), id: $"f{i}", network: "elsewhere"));
        Assert.Null(link.Closed);

        _bench.Deliver(link, text ?? Frames.Json(Peer(1), id: "last", network: "elsewhere"));

        Assert.Equal(LinkReasons.Misbehaved, link.Closed);
        Assert.Equal((times, 1), (_bench.Actors.Mesh.Counters.Acts(kind), _bench.Actors.Mesh.Counters.Refused));
        int attempts = _bench.Actors.Links.Attempts.Count;
        _bench.OfferBy(Peer(1));
        Assert.Equal(attempts, _bench.Actors.Links.Attempts.Count);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.OfferOfShunned));

        _bench.Actors.Time.Advance(TimeSpan.FromMinutes(6));
        _bench.OfferBy(Peer(1));
        Assert.Equal(attempts + 1, _bench.Actors.Links.Attempts.Count);
    }

    [Fact]
    public void Graylisted_neighbour_stays_graylisted_after_relinking()
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1));
        Greet(link);
        for (var i = 0; i < 8; i++)
            _bench.Deliver(link, "no frame");
        link.Break("lost");
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(1));

        FakeLink next = _bench.LinkWith(Peer(1));
        _bench.Deliver(next, Frames.Json(Peer(1), id: "again"));

        Assert.Equal(1, _bench.Actors.Drops(DropReason.Silenced));
    }

    [Fact]
    public void Idle_link_is_reported_closed_even_if_its_peer_offers_again_before_it_ends()
    {
        using var bench = new MeshBench(
            "topology.reserve-links = 0, scoring { barren-frames = 8, barren-after = 1 s, unproven-links = 9, stranger-share = 1 }");
        bench.Connect();
        FakeLink barren = bench.LinkWith(Peer(1));
        bench.LinkWith(Peer(2));
        bench.LinkWith(Peer(3));
        bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));
        bench.Actors.Tell(
            bench.Actors.Find("/user/*/networks/team"),
            new ScoringProtocol.Yield(10, [Peer(2), Peer(3)], ImmutableSortedDictionary<PeerId, int>.Empty));

        bench.DeliverFromHub($$"""{"type":"peer-discovered","data":{"peerId":"{{Peer(4)}}","capabilities":["topology/1","level/7"]},"fromPeerId":"system","networkName":"team"}""");
        OfferInNeed(Peer(4));
        OfferInNeed(Peer(1));
        bench.Actors.Time.RunUntilIdle();

        Assert.Equal(LinkReasons.Barren, barren.Closed);
        Assert.DoesNotContain(bench.Mesh.GetPeers(), peer => peer.PeerId == Peer(1));
        Assert.Equal(2, bench.Mesh.GetStatus().ConnectedCount);

        void OfferInNeed(PeerId peer) => bench.Actors.Hub.Last.Deliver(
            $$"""{"type":"offer","data":{"type":"fake-offer","attempt":"1","need":"Links"},"fromPeerId":"{{peer}}","targetPeerId":"{{bench.Actors.Self}}","networkName":"team"}""");
    }

    [Fact]
    public void Gossip_of_a_graylisted_neighbour_is_dropped_until_its_penalty_decays()
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1));
        Greet(link);
        for (var i = 0; i < 5; i++)
            _bench.Deliver(link, "no frame");

        _bench.Deliver(link, Frames.Json(Peer(1), id: "early"));
        Assert.Empty(_bench.Received);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.Silenced));

        _bench.Actors.Time.Advance(TimeSpan.FromMinutes(2));
        _bench.Deliver(link, Frames.Json(Peer(1), id: "late"));
        Assert.Equal("late", Assert.Single(_bench.Received).MessageId);
        Assert.Equal(link.Arrived, link.Released);
    }

    [Fact]
    public void Legacy_peer_is_not_penalized_for_forwarding_forgeries()
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWithUnidentified(Peer(1));
        using var forger = Transport.EcdsaPeerKey.Create();
        for (var i = 0; i < 50; i++)
            _bench.Deliver(link, Forged(forger, i));

        Assert.Equal(50, _bench.Actors.Drops(DropReason.ForgedSignature));
        Assert.Empty(_bench.Received);
        Assert.Null(link.Closed);
    }

    [Fact]
    public void Native_peer_that_forwards_forgeries_loses_its_link_and_they_are_dropped()
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1)), other = _bench.LinkWith(Peer(2));
        Greet(link);
        using var forger = Transport.EcdsaPeerKey.Create();
        for (var i = 0; i < 3; i++)
            _bench.Deliver(link, Forged(forger, i));

        Assert.Equal(LinkReasons.Misbehaved, link.Closed);
        Assert.DoesNotContain(other.Texts, text => text.Contains("forged", StringComparison.Ordinal));
    }

    [Fact]
    public void Frames_beyond_the_link_rate_are_read_later_in_order_and_hold_the_receive_window()
    {
        using MeshBench bench = new("scoring { frames-per-second = 1, frame-burst = 10 }");
        bench.Connect();
        FakeLink link = bench.LinkWith(Peer(1));
        Greet(bench, link);
        int before = link.Arrived - link.Released;
        for (var i = 0; i < 60; i++)
            bench.Deliver(link, Frames.Json(Peer(1), id: $"f{i}"));

        Assert.Equal((10, 50L, 50), (bench.Received.Count, bench.Actors.Mesh.Counters.Gossip.Slowed, link.Arrived - link.Released - before));
        bench.Actors.Time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal(30, bench.Received.Count);
        bench.Actors.Time.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal([.. Enumerable.Range(0, 60).Select(i => $"f{i}")], bench.Received.Select(message => message.MessageId));
        Assert.Equal((0, 0L), (link.Arrived - link.Released - before, bench.Actors.Drops(DropReason.Flood)));
        Assert.Null(link.Closed);
    }

    // An honest peer that sends a lot overruns its own history and its per-second serving limit.
    [Theory]
    [InlineData(10, true)]
    [InlineData(300, false)]
    public void Promises_broken_because_of_high_traffic_are_not_penalized(int brought, bool isClosed)
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1));
        _bench.Deliver(
            link,
            Text(new LinkControl.Hello("test", [Capabilities.Topology, Capabilities.Level, Capabilities.Probe, Capabilities.LazyGossip], 3, 3)));
        for (var i = 0; i < 300; i += 100)
            _bench.Deliver(link, Text(new LinkControl.Have([.. Enumerable.Range(i, 100).Select(number => FrameId.FromText($"{number:x32}"))], [], [])));
        for (var i = 0; i < brought; i++)
            _bench.Deliver(link, Frames.Json(Peer(1), id: $"f{i}"));
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(300, _bench.Actors.Mesh.Counters.Gossip.BrokenPromises);
        Assert.Equal(isClosed ? LinkReasons.Misbehaved : null, link.Closed);
    }

    [Fact]
    public void Frames_received_before_a_link_closed_are_processed_regardless_of_rate()
    {
        using MeshBench bench = new("scoring { frames-per-second = 1, frame-burst = 10 }");
        bench.Connect();
        FakeLink link = bench.LinkWith(Peer(1));
        for (var i = 0; i < 60; i++)
            bench.Deliver(link, Frames.Json(Peer(1), id: $"f{i}"));
        link.Break("gone");
        bench.Actors.Time.RunUntilIdle();

        Assert.Equal(60, bench.Received.Count);
        Assert.Equal(link.Arrived, link.Released);
    }

    [Fact]
    public void Signatures_beyond_the_budget_are_forwarded_unchecked_and_checked_on_delivery()
    {
        using MeshBench bench = new("scoring { checks-per-second = 1, checks-in-total = 1 }");
        bench.Connect();
        FakeLink link = bench.LinkWithUnidentified(Peer(1)), other = bench.LinkWith(Peer(2));
        using var forger = Transport.EcdsaPeerKey.Create();
        for (var i = 0; i < 4; i++)
            bench.Deliver(link, Forged(forger, i));

        Assert.Empty(bench.Received);
        Assert.Equal(2, bench.Actors.Mesh.Counters.UncheckedSignatures);
        Assert.Equal(2, other.Texts.Count(text => text.Contains("forged", StringComparison.Ordinal)));
        Assert.Equal(4, bench.Actors.Drops(DropReason.ForgedSignature));
    }

    private void Greet(FakeLink link) => Greet(_bench, link);

    private static void Greet(MeshBench bench, FakeLink link) =>
        bench.Deliver(
            link, System.Text.Encoding.UTF8.GetString(new LinkControl.Hello("peerpigeon-actors/test", ["topology/1", "level/7", "probe/1"], 3, 3).Encode()));

    private static string Text(LinkControl control) => System.Text.Encoding.UTF8.GetString(control.Encode());

    private static string Forged(Transport.EcdsaPeerKey key, int number) => System.Text.Encoding.UTF8.GetString(GossipFrame.Create(
        FrameId.FromText($"forged {number}"), Subtypes.Chat, RawJson.FromString("forged"), Peer(9), to: null, Team, number,
        new FrameSignature(key.PublicKey, System.Buffers.Text.Base64Url.EncodeToString(new byte[64]))).Utf8.Span);
}
