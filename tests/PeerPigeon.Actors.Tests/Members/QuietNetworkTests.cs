using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class QuietNetworkTests : MessagingSpec
{
    private static readonly To Shops = To.Tag("role", "shop");

    [Fact, Trait("Category", "Long")]
    public void Idle_member_uses_less_than_a_megabyte_of_frames_a_day_and_stays_listed()
    {
        TestPeer[] shops = AddShops(12);
        Pass(600);
        long before = World.Links.Counters.BytesDelivered;

        World.Advance(TimeSpan.FromDays(1));

        Assert.InRange(2 * (World.Links.Counters.BytesDelivered - before) / shops.Length, 1, 1_000_000);
        Assert.All(shops, shop => Assert.Equal(11, shop.Mesh.FindMembers(Shops).Count));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Member_that_loses_power_is_unlisted_within_a_minute_without_a_roll_call()
    {
        TestPeer[] shops = AddShops(12);
        Pass(3600);
        long before = World.Links.Counters.BytesDelivered;

        shops[5].Crash(isNoticed: false);
        Pass(60);

        Assert.All(shops.Where(shop => shop.IsRunning), shop => Assert.Equal(10, shop.Mesh.FindMembers(Shops).Count));
        Pass(120);

        // A roll call alone would bring each member eleven announcements of over 1 kB.
        Assert.InRange((World.Links.Counters.BytesDelivered - before) / shops.Length, 1, 20_000);
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Tier", "Commit")]
    public void Restart_of_the_leader_makes_no_other_member_announce_itself(bool isClean)
    {
        TestPeer leader = AddShops(12).MinBy(shop => shop.Id)!;
        HashSet<PeerId> announcers = RecordAnnouncers();

        if (isClean)
            leader.Leave();
        else
            leader.Crash(isNoticed: false);
        Pass(240);
        leader.Start();
        Pass(120);

        Assert.Equal([leader.Id], announcers);
        Assert.All(World.Peers, shop => Assert.Equal(11, shop.Mesh.FindMembers(Shops).Count));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Outage_of_one_line_makes_no_distant_member_announce_itself()
    {
        TestPeer cutOff = AddShops(12)[5];
        PeerId[] neighbours = [.. cutOff.Mesh.GetPeers().Select(link => link.PeerId)];
        HashSet<PeerId> announcers = RecordAnnouncers();

        using (World.Disconnect(cutOff))
            Pass(240);
        Pass(180);

        // It suspects the neighbours that it has lost, and they refute that.
        Assert.Equal([cutOff.Id], announcers.Except(neighbours));
        Assert.All(World.Peers, shop => Assert.Equal(11, shop.Mesh.FindMembers(Shops).Count));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Member_that_fails_with_all_its_neighbours_is_found_by_a_roll_call()
    {
        TestPeer[] shops = AddShops(16);
        Pass(3600);
        TestPeer[] failing = [shops[5], .. shops.Where(shop => shops[5].Mesh.GetPeers().Any(link => link.PeerId == shop.Id))];

        World.Hub.Crash();
        Array.ForEach(failing, shop => shop.Crash(isNoticed: false));
        Pass(5);
        World.Hub.Start();
        Pass(300);

        Assert.All(shops.Except(failing), shop => Assert.Equal(15 - failing.Length, shop.Mesh.FindMembers(Shops).Count));
    }

    [Theory, InlineData(1), InlineData(4), InlineData(12)]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Partition_after_hours_of_silence_is_noticed_on_both_sides_and_heals(int minority)
    {
        TestPeer[] shops = AddShops(24);
        Pass(2 * 3600);

        using (World.Partition(shops[..minority]))
        {
            Pass(1800);
            Assert.All(shops[..minority], shop => Assert.Equal(minority - 1, shop.Mesh.FindMembers(Shops).Count));
            Assert.All(shops[minority..], shop => Assert.Equal(23 - minority, shop.Mesh.FindMembers(Shops).Count));
        }

        Pass(300);
        Assert.All(shops, shop => Assert.Equal(23, shop.Mesh.FindMembers(Shops).Count));
    }

    [Fact]
    public void Last_seen_is_the_present_for_a_silent_member_and_stops_when_the_peer_is_cut_off()
    {
        TestPeer[] shops = AddShops(2);
        Pass(600);
        Assert.Equal(World.Time.GetUtcNow(), Assert.Single(shops[0].Mesh.FindMembers(Shops)).LastSeen);

        using IDisposable cut = World.Partition([shops[0]]);
        Pass(60);

        Assert.InRange((World.Time.GetUtcNow() - Assert.Single(shops[0].Mesh.FindMembers(Shops)).LastSeen!.Value).TotalSeconds, 30, 60);
    }

    [Fact]
    public void AskAll_fails_while_the_peer_is_partitioned_and_is_empty_when_it_is_the_only_member()
    {
        TestPeer[] shops = AddShops(2);
        using (World.Partition([shops[0]]))
        {
            Pass(600);
            MeshException error = Fails(MeshErrors.NotConnected, () => Count(shops[0], TimeSpan.FromSeconds(10)));
            Assert.Contains("no link", error.Message, StringComparison.Ordinal);
        }

        Pass(60);
        shops[1].Leave();
        Pass(5);
        Assert.Empty(AskAll(shops[0], To.Name("shop-1")));
    }

    private int Count(TestPeer peer, TimeSpan timeout) =>
        World.Run(() => peer.Mesh.AskAllAsync<string>(Shops, "work", 1, new CallOptions { Timeout = timeout }).CountAsync().AsTask());

    private HashSet<PeerId> RecordAnnouncers()
    {
        HashSet<PeerId> announcers = [];
        World.Links.Tap = (link, sent) =>
        {
            if (!DataFrameCodec.TryDecode(sent.Payload, ProtocolLimits.Default, out DataFrame? frame, out _)
                || frame.Gossip is not { Subtype: Subtypes.Member } gossip)
                return;
            if (MemberNotice.TryRead(gossip.Content, out MemberNotice? notice, out _) && notice is MemberNotice.Alive)
                announcers.Add(gossip.From);
        };
        return announcers;
    }

    private TestPeer[] AddShops(int count)
    {
        TestPeer[] shops = [.. Enumerable.Range(0, count).Select(number => Add($"shop-{number}"))];
        Array.ForEach(shops, shop => Serve(shop));
        Pass(60);
        return shops;
    }
}
