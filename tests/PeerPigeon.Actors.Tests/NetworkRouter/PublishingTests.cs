using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class PublishingTests : IDisposable
{
    private readonly RouterBench _bench = new("outbox { messages = 2, age = 60 s }");

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void A_broadcast_goes_out_on_every_link_under_one_id()
    {
        _bench.Link(Peer(1));
        _bench.Link(Peer(2));

        FrameId id = _bench.Broadcast("hello").Only<Published>().Id;

        Assert.Equal(id, Assert.Single(_bench.SentTo(Peer(1))).Id);
        Assert.Equal(id, Assert.Single(_bench.SentTo(Peer(2))).Id);
    }

    [Fact]
    public void Own_broadcast_is_not_delivered_back()
    {
        _bench.Link(Peer(1));
        _bench.Broadcast("hello");
        string sent = _bench.TextTo(Peer(1));

        _bench.Arrive(sent, Peer(1));

        Assert.Empty(_bench.Delivered);
    }

    [Fact]
    public void Broadcasts_are_queued_without_a_link_and_sent_in_order_over_the_first_link()
    {
        Probe first = _bench.Broadcast("one"), second = _bench.Broadcast("two");
        Assert.Empty(first.Messages);

        _bench.Link(Peer(1));

        Assert.Equal(["\"one\"", "\"two\""], _bench.SentTo(Peer(1)).Select(frame => frame.Content.ToString()));
        first.Only<Published>();
        second.Only<Published>();
    }

    [Fact]
    public void Full_outbox_refuses_further_broadcasts()
    {
        _bench.Broadcast("one");
        _bench.Broadcast("two");

        var failed = _bench.Broadcast("three").Only<PublishFailed>();

        Assert.Equal(MeshErrors.OutboxFull, failed.Code);
        Assert.Contains("2 messages (outbox.messages)", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Queued_broadcast_fails_when_it_expires()
    {
        Probe asker = _bench.Broadcast("one");

        _bench.Advance(59);
        Assert.Empty(asker.Messages);
        _bench.Advance(1.5);
        Assert.Equal(MeshErrors.OutboxExpired, asker.Only<PublishFailed>().Code);
    }

    [Fact]
    public void Time_already_spent_in_another_outbox_counts_towards_expiry()
    {
        Probe asker = _bench.Tell(new PublishBroadcast(Subtypes.Chat, RawJson.FromString("one"), SendOptions.Default)
        {
            WaitsUntil = _bench.Actors.Time.Now + TimeSpan.FromSeconds(5)
        });

        _bench.Advance(4);
        Assert.Empty(asker.Messages);
        _bench.Advance(2);
        Assert.Equal(MeshErrors.OutboxExpired, asker.Only<PublishFailed>().Code);
    }

    [Fact]
    public void Queued_publications_fail_when_the_network_is_left()
    {
        Probe waiting = _bench.Broadcast("one"), direct = _bench.Direct(Peer(1), "two");

        _bench.Actors.Stop(_bench.Router);

        Assert.Equal(MeshErrors.NotConnected, waiting.Only<PublishFailed>().Code);
        Assert.Equal(MeshErrors.NotConnected, direct.Only<PublishFailed>().Code);
    }

    [Fact]
    public void Messages_awaiting_acknowledgement_fail_when_the_network_is_left()
    {
        _bench.Link(Peer(1));
        Probe direct = _bench.Direct(Peer(1), "two");

        _bench.Actors.Stop(_bench.Router);

        Assert.Equal(MeshErrors.NotConnected, direct.Only<PublishFailed>().Code);
    }

    [Fact]
    public void Congested_link_delays_publish_results_until_it_clears()
    {
        _bench.Link(Peer(1));
        _bench.Tell(new LinkCongested(Peer(1)));
        Probe asker = _bench.Broadcast("hello");

        Assert.Single(_bench.SentTo(Peer(1)));
        Assert.Empty(asker.Messages);
        _bench.Tell(new LinkClear(Peer(1)));
        asker.Only<Published>();
    }

    [Fact]
    public void Delayed_results_never_exhaust_the_in_flight_limit()
    {
        using RouterBench bench = new("publications.in-flight = 4");
        bench.Link(Peer(1));
        bench.Tell(new LinkCongested(Peer(1)));

        Probe[] askers = [bench.Broadcast("one"), bench.Broadcast("two"), bench.Broadcast("three")];

        Assert.Equal([0, 0, 1], askers.Select(asker => asker.Messages.Count));
    }

    // The link clears when the neighbour's handlers have returned, and they may be waiting for the local ones.
    [Fact]
    public void Publishing_from_a_handler_is_never_delayed()
    {
        _bench.Link(Peer(1));
        _bench.Tell(new LinkCongested(Peer(1)));

        _bench.Tell(new PublishBroadcast(Subtypes.Chat, RawJson.FromString("hello"), SendOptions.Default with { IsUrgent = true })).Only<Published>();
    }

    [Fact]
    public void Closing_a_congested_link_releases_delayed_results()
    {
        _bench.Link(Peer(1));
        _bench.Tell(new LinkCongested(Peer(1)));
        Probe asker = _bench.Broadcast("hello");

        _bench.Unlink(Peer(1));

        asker.Only<Published>();
    }

    [Fact]
    public void A_message_larger_than_a_frame_is_refused_with_both_sizes()
    {
        _bench.Link(Peer(1));

        var failed = _bench.Broadcast(new string('x', 262_144)).Only<PublishFailed>();

        Assert.Equal(MeshErrors.TooLarge, failed.Code);
        Assert.Contains("262144", failed.Message, StringComparison.Ordinal);
        Assert.Empty(_bench.SentTo(Peer(1)));
    }

    [Fact]
    public void Largest_accepted_message_fits_in_a_frame_until_its_last_hop()
    {
        _bench.Link(Peer(1));
        int taken = 200_000, refused = 262_144;
        while (refused - taken > 1)
        {
            int length = (taken + refused) / 2;
            if (_bench.Broadcast(new string('x', length)).Messages.OfType<Published>().Any())
                taken = length;
            else
                refused = length;
        }

        _bench.Broadcast(new string('x', taken)).Only<Published>();
        GossipFrame frame = _bench.SentTo(Peer(1))[^1];
        for (var relay = 2; frame.CanForward; relay++)
        {
            Assert.True(
                DataFrameCodec.TryDecode(frame.EncodeForward(Peer(relay)), ProtocolLimits.Default, out DataFrame? next, out Rejection rejection),
                rejection.Detail);
            frame = next!.Gossip!;
        }

        Assert.Equal(1, frame.Ttl);
        Assert.InRange(frame.Utf8.Length, ProtocolLimits.Default.MaxFrameBytes - 100, ProtocolLimits.Default.MaxFrameBytes);
    }
}
