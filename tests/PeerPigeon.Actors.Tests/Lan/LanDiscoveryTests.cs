using PeerPigeon.TestKit;
using static PeerPigeon.Actors.Tests.Lan.LanWorld;

namespace PeerPigeon.Actors.Tests.Lan;

/// <summary>Members of one LAN find each other while no hub can be reached.</summary>
[Trait("Tier", "Commit")]
public sealed class LanDiscoveryTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Tills_link_within_a_second_and_share_documents(ulong seed)
    {
        using LanWorld lan = new(seed);
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(3);

        lan.World.WaitUntil(() => tills.All(till => till.Mesh.GetStatus() is { ConnectedCount: 2, LanPeerCount: 2 }), Second);
        lan.World.Run(() => tills[0].Mesh.Storage.StoreAsync("price", 7, new() { Space = DocumentSpace.Shared }));
        lan.World.Advance(5 * Second);

        lan.WaitUntilConnected(Second, tills);
        Assert.Equal(7, lan.World.Run(() => tills[2].Mesh.Storage.GetAsync<int>("price")));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void First_read_of_a_new_till_waits_for_the_documents_of_its_neighbour(bool isAloneAtHub)
    {
        using LanWorld lan = new();
        TestPeer first = lan.Till(usesHub: false);
        lan.World.Run(() => first.Mesh.Storage.StoreAsync("price", 7, new() { Space = DocumentSpace.Shared }));
        lan.World.Advance(Minute);

        TestPeer second = lan.Till(usesHub: isAloneAtHub);
        lan.World.WaitUntil(() => second.Mesh.GetStatus().IsActive);

        Assert.Equal(7, lan.World.Run(() => second.Mesh.Storage.GetAsync<int>("price")));
    }

    [Fact]
    public void Till_without_a_hub_does_not_fall_back_and_reaches_the_office_through_a_neighbour()
    {
        using LanWorld lan = new();
        TestPeer till = lan.Till(usesHub: false);
        Assert.Equal(CatchUpState.Alone, lan.World.Run(() => till.Mesh.Storage.WaitUntilCaughtUpAsync(5 * Second)));
        lan.World.Advance(10 * Minute);
        Assert.Equal((true, false, null), (till.Mesh.GetStatus().IsActive, till.Mesh.IsUsingGlobalFallback, till.Mesh.GetStatus().SignalingUrl));

        lan.WaitUntilConnected(10 * Second, lan.World.AddPeer("chain"), lan.Till(), till);
    }

    [Fact]
    public void Departed_visitors_cause_a_bounded_number_of_dials()
    {
        using LanWorld lan = new();
        lan.Till(usesHub: false);
        for (var visitors = 0; visitors < 30; visitors++)
        {
            TestPeer visitor = lan.Till(usesHub: false);
            lan.World.Advance(Second);
            visitor.Leave();
        }

        lan.World.Advance(15 * Minute);
        var dials = 0;
        lan.World.Segment("lan").Sent += bytes => dials += bytes.IsEmpty ? 1 : 0;
        lan.World.Advance(10 * Minute);

        Assert.InRange(dials, 1, 16 * 10);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Till_that_restarts_during_an_outage_is_found_again(bool isCrashNoticed)
    {
        using LanWorld lan = new();
        TestPeer[] tills = lan.Tills(2);
        lan.WaitUntilConnected(Minute, tills);
        lan.World.Hub.Crash();
        lan.World.Advance(60 * Minute);

        foreach (TestPeer till in tills)
        {
            till.Crash(isCrashNoticed);
            till.Start();
            lan.WaitUntilConnected(6 * Second, tills);
        }
    }

    // Tills relink no earlier than about 20 s after they lose their link, so a repair just after that loss is the slowest short failure.
    [Theory, InlineData(2, 18, 25), InlineData(2, 20, 25), InlineData(2, 30, 15), InlineData(2, 36_000, 75), InlineData(12, 600, 90)]
    public void Tills_meet_again_after_the_LAN_was_split(int count, int gapSeconds, int withinSeconds)
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(count, mesh => mesh.AllowGlobalFallback = false);
        lan.WaitUntilConnected(Minute, tills);

        using (lan.World.Partition(tills[..(count / 2)]))
            lan.World.Advance(gapSeconds * Second);

        lan.WaitUntilConnected(withinSeconds * Second, tills);
    }

    [Fact]
    public void Tills_that_started_while_the_switch_was_down_meet_within_a_minute_of_its_repair()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(4, mesh => mesh.AutoConnect = false);
        using (lan.World.Partition(tills[..2]))
        {
            Array.ForEach(tills, till => lan.World.Run(() => till.Mesh.ConnectAsync()));
            lan.World.Advance(70 * Minute);
        }

        lan.WaitUntilConnected(70 * Second, tills);
    }

    [Fact]
    public void Tills_with_state_meet_after_a_power_failure_although_multicast_is_filtered()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(3, mesh => mesh.StatePath = "state");
        lan.WaitUntilConnected(Minute, tills);

        for (var visitors = 0; visitors < 17; visitors++)
        {
            TestPeer visitor = lan.Till();
            lan.World.Advance(Second);
            visitor.Leave();
        }

        lan.World.Segment("lan").PassesMulticast = false;
        Array.ForEach(tills, till => till.Crash(isNoticed: false));
        foreach (TestPeer till in tills)
        {
            lan.World.Advance(Minute);
            till.Start();
        }

        TestPeer stranger = lan.Till();
        lan.WaitUntilConnected(6 * Second, tills);
        Assert.Equal(0, stranger.Mesh.GetStatus().LanPeerCount);
    }

    [Theory, InlineData(NodeType.Member), InlineData(NodeType.Leaf)]
    public void Shops_that_started_without_internet_merge_with_the_office_when_it_returns(NodeType type)
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer office = lan.World.AddPeer(mesh => (mesh.NetworkName, mesh.NodeType) = ("chain", NodeType.Server));
        TestPeer[][] shops = [.. Enumerable.Range(0, 3).Select(shop => lan.Tills(5, mesh => mesh.NodeType = type, $"shop-{shop}"))];
        Array.ForEach(shops, shop => lan.WaitUntilConnected(20 * Second, shop));
        lan.World.Advance(30 * Minute);

        lan.World.Hub.Start();

        lan.WaitUntilConnected(Minute, [office, .. shops.SelectMany(shop => shop)]);
        Assert.All(lan.World.Peers, peer => Assert.False(peer.Mesh.IsUsingGlobalFallback));
    }

    [Fact]
    public void Leaves_link_with_each_other_when_they_lose_the_office()
    {
        using LanWorld lan = new();
        TestPeer office = lan.World.AddPeer(mesh => (mesh.NetworkName, mesh.NodeType) = ("chain", NodeType.Server));
        TestPeer[] tills = lan.Tills(3, mesh => mesh.NodeType = NodeType.Leaf);
        lan.World.Advance(10 * Minute);
        Assert.All(tills, till => Assert.Equal(office.Id, Assert.Single(till.Mesh.GetPeers()).PeerId));

        lan.World.Hub.Crash();
        office.Crash(isNoticed: false);

        lan.World.WaitUntil(() => tills.All(till => till.Mesh.GetPeers().Any(peer => peer.PeerId != office.Id)), 2 * Minute);
        lan.WaitUntilConnected(Minute, tills);
    }

    [Fact]
    public void Every_leaf_finds_the_one_server_in_a_large_LAN()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer server = lan.Till(mesh => mesh.NodeType = NodeType.Server);
        TestPeer[] tills = lan.Tills(30, mesh => mesh.NodeType = NodeType.Leaf);

        lan.World.WaitUntil(() => tills.All(till => till.Mesh.GetPeers().Any(peer => peer.PeerId == server.Id)), 3 * Second);
    }

    [Fact]
    public void Large_LAN_becomes_one_network_with_a_few_sessions_for_each_member()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(40);

        lan.WaitUntilConnected(Minute, tills);

        Assert.InRange(lan.World.Segment("lan").Connections, 40, 40 * 16);
    }

    [Fact]
    public void Till_in_fallback_returns_when_a_neighbour_starts_during_an_outage()
    {
        using LanWorld lan = new();
        TestPeer first = lan.Till();
        lan.World.WaitUntil(() => first.Mesh.IsUsingGlobalFallback);
        lan.World.Hub.Crash();

        TestPeer second = lan.Till();
        lan.World.WaitUntil(() => !first.Mesh.IsUsingGlobalFallback, Minute);

        lan.WaitUntilConnected(Minute, first, second);
    }

    [Fact]
    public void Losing_the_last_neighbour_causes_no_fallback_and_traffic_subsides()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(2);
        lan.WaitUntilConnected(Minute, tills);
        tills[1].Leave();
        lan.World.Advance(TimeSpan.FromHours(27));

        var packets = 0;
        lan.World.Segment("lan").Sent += _ => packets++;
        lan.World.Advance(TimeSpan.FromHours(3));

        Assert.Equal((false, 0), (tills[0].Mesh.IsUsingGlobalFallback, tills[0].Mesh.GetStatus().LanPeerCount));
        Assert.InRange(packets, 6, 9);      // every hour: a query, the response to it, and a dial
    }

    [Fact]
    public void Disconnected_till_is_silent_and_is_found_again_after_it_connects()
    {
        using LanWorld lan = new(settings: "peerpigeon.lan.enabled = on");
        lan.World.Hub.Crash();
        TestPeer[] tills = lan.Tills(2, mesh => mesh.LanDiscovery = null);
        lan.WaitUntilConnected(Minute, tills);

        lan.World.Run(() => tills[1].Mesh.DisconnectAsync());
        lan.World.Advance(Minute);
        Assert.All(tills, till => Assert.Equal((0, 0), (till.Mesh.GetStatus().ConnectedCount, till.Mesh.GetStatus().LanPeerCount)));

        lan.World.Run(() => tills[1].Mesh.ConnectAsync());
        lan.WaitUntilConnected(6 * Second, tills);
    }
}
