using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The counts depend on the topology, so each test runs with several seeds.</summary>
[Trait("Tier", "Commit")]
public abstract class CongestionTests(ulong seed) : FleetSpec(shops: 15, "peerpigeon.messaging.links = 0", seed)
{
    [Fact]
    public void Routed_requests_on_a_slow_line_are_neither_retransmitted_nor_rerouted()
    {
        foreach (TestPeer shop in Shops)
            shop.Mesh.Handle<byte[], int>("size", (bytes, _) => Task.FromResult(bytes.Length));
        Pass(5);
        World.Links.LimitBandwidth(Office.Id, 32_000, 32_000);
        var body = new byte[20_000];
        new Random(1).NextBytes(body);

        int answered = World.Run(() => Office.Mesh
            .AskAllAsync<int>(To.Tag("role", "shop"), "size", body, new CallOptions { Timeout = TimeSpan.FromMinutes(1) })
            .CountAsync(reply => reply.Error is null).AsTask());

        Assert.Equal(Shops.Length, answered);
        MeshCounters office = CountersOf(Office);
        Assert.Equal(0, office.Messaging[MessagingEvent.Retransmitted]);
        Assert.Equal(0, office.Routing.Of(RoutingEvent.HopRepeated) + office.Routing.Of(RoutingEvent.WayChanged) + Total(RoutingEvent.SearchSent));

        // A shop cannot see the queue in which its acknowledgement waits.
        Assert.InRange(Retransmissions, 0, Shops.Length / 5);
    }

    [Fact]
    public void Messages_to_a_dead_member_share_route_searches_and_traffic_subsides()
    {
        World.AllowException<MeshException>();
        TestPeer dead = DistantShops[0];
        Serve(dead);
        Pass(1);
        dead.Crash(isNoticed: false);
        long searches = Total(RoutingEvent.SearchSent);
        _ = BeginAsk(Office, dead.Id);

        long[] forwarded = [SendFor10Seconds(), SendFor10Seconds(), SendFor10Seconds()];

        // Without sharing, each of the 150 messages would search twice.
        Assert.InRange(Total(RoutingEvent.SearchSent) - searches, 2, 5);
        Assert.InRange(forwarded[2], 0, forwarded[0] / 5);

        Pass(11);
        dead.Start();
        Pass(5);
        World.Run(() => Office.Mesh.SendDirectMessageAsync(dead.Id, "welcome back"));

        long SendFor10Seconds()
        {
            long before = Forwarded;
            for (var i = 0; i < 50; i++, Pass(0.2))
                _ = World.Begin(() => Assert.ThrowsAsync<MeshException>(() => Office.Mesh.SendDirectMessageAsync(dead.Id, "hello")));
            return Forwarded - before;
        }
    }

    public sealed class Seed52() : CongestionTests(52);

    public sealed class Seed64() : CongestionTests(64);

    public sealed class Seed80() : CongestionTests(80);
}
