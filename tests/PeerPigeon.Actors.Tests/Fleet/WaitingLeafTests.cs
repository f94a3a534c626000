using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What leaves can do while their servers are down.</summary>
public sealed class WaitingLeafTests : ChainSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Commit")]
    public void Leaf_links_only_with_the_member_that_it_asks(bool hasRestarted)
    {
        Open(shops: 12);
        StopOffices();
        Shops.Where(_ => hasRestarted).ToList().ForEach(Restart);
        Pass(5);

        Assert.Equal("shop-9", Ask(Shops[0], To.Name("shop-9")));
        Assert.Equal("shop-1", Ask(Shops[8], To.Name("shop-1")));
        Pass(600);

        Assert.Equal(2, Shops.Sum(shop => shop.Mesh.GetPeers().Count));
        Offices.ForEach(Start);
        AssertServed();
        Pass(30);
        Assert.False(AreLinked(Shops[0], Shops[8]));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Leaf_reaches_more_members_than_it_has_links()
    {
        Open(shops: 30);
        StopOffices();
        Pass(60);

        for (var number = 2; number <= Shops.Count; number++)
        {
            Assert.Equal($"shop-{number}", Ask(Shops[0], To.Name($"shop-{number}")));
            Pass(31);
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Durable_messages_of_more_leaves_than_one_has_links_all_arrive()
    {
        Open(shops: 32);
        List<int> received = Serve(Shops[0], "stock");
        StopOffices();
        Pass(60);

        for (var number = 1; number < Shops.Count; number++)
            World.Run(() => Shops[number].Mesh.EnqueueAsync(To.Name("shop-1"), "stock", number, TimeSpan.FromMinutes(10)));
        Pass(600);

        Assert.Equal(Enumerable.Range(1, 31), received.Order());
    }

    [Fact]
    public void Leaf_does_not_cancel_a_message_for_an_admin_that_it_cannot_check()
    {
        Open(shops: 1);
        TestPeer laptop = Admit("laptop", "admin", NodeType.Member);
        StopOffices();
        string sale = World.Run(() => Shops[0].Mesh.EnqueueAsync(To.Name("office-1"), "sales", 1, TimeSpan.FromDays(1))).MessageId;
        Pass(300);
        IMeshQueue queue = laptop.Mesh.Roster.QueueOf(To.Name("shop-1"));

        Fails(MeshErrors.NotConnected, () => World.Run(() => queue.CancelAsync(sale)));

        Assert.Equal(QueueState.Waiting, World.Run(() => queue.GetAsync(sale)).State);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Asking_all_without_a_server_has_an_outcome_for_every_shop()
    {
        Open(shops: 30);
        StopOffices();
        Pass(60);

        List<MemberReply<string>> replies = AskAll(Shops[0], AllShops);

        Assert.Equal(30, replies.Count);
        Assert.Equal([null, MeshErrors.PeerUnreachable], replies.Select(reply => reply.Error?.Code).Distinct());
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Durable_message_reaches_a_leaf_that_starts_later()
    {
        Open(shops: 30);
        StopOffices();
        Shops[1].Crash();
        Pass(60);
        World.Run(() => Shops[0].Mesh.EnqueueAsync(To.Name("shop-2"), "stock", 7, TimeSpan.FromDays(1)));
        Pass(3600);

        Start(Shops[1]);
        List<int> received = Serve(Shops[1], "stock");
        Pass(660);

        Assert.Equal([7], received);
    }

    [Fact]
    public void Document_gets_a_copy_at_another_leaf_when_its_writer_waits_for_one()
    {
        Open(shops: 6);
        StopOffices();
        Pass(60);

        World.Run(() => Shops[0].Mesh.Storage.StoreAsync("takings", 7, new() { Space = DocumentSpace.Shared }));
        World.Run(() => Shops[0].Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromSeconds(30)));

        TestPeer holder = Shops.First(shop => AreLinked(shop, Shops[0]));
        Assert.Equal(7, (int?)World.Run(() => holder.Mesh.Storage.GetAsync("takings", new() { Space = DocumentSpace.Shared }))?.Value);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Laptop_reaches_every_leaf_and_changes_its_policy()
    {
        Open(shops: 30);
        TestPeer laptop = Admit("laptop", "admin", NodeType.Member);
        Pass(30);
        laptop.Leave();
        StopOffices();
        Pass(600);
        Start(laptop);
        Pass(30);

        World.Run(() => laptop.Mesh.Roster.SetPolicyAsync("""{ "roles": { "shop": { "serve": ["work"], "call": ["work"] } } }"""));
        Pass(60);

        Assert.All(Shops, shop => Assert.NotNull(shop.Mesh.Roster.GetSnapshot().Policy));
        TestPeer waiting = Shops.Last(shop => !AreLinked(shop, laptop));
        Assert.Equal(waiting.Mesh.GetStatus().Name, Ask(laptop, To.Name(waiting.Mesh.GetStatus().Name!)));
    }

    [Fact]
    public void Leaves_in_one_LAN_link_by_themselves()
    {
        Open(shops: 0);
        TestPeer till = Admit("till", "shop", NodeType.Leaf, mesh => mesh.LanDiscovery = true);
        TestPeer kitchen = Admit("kitchen", "shop", NodeType.Leaf, mesh => mesh.LanDiscovery = true);
        Pass(60);
        Assert.False(AreLinked(till, kitchen));

        StopOffices();
        World.Hub.Crash();
        Pass(60);

        Assert.True(AreLinked(till, kitchen));
    }

    [Fact]
    public void Waiting_leaves_do_not_fall_back()
    {
        World.AddPeer("global");
        Open(shops: 3, mesh => mesh.AllowGlobalFallback = true);
        StopOffices();
        for (var minute = 0; minute < 60; minute++)
        {
            Pass(60);
            Assert.All(Shops, shop => Assert.False(shop.Mesh.IsUsingGlobalFallback));
        }
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Leaves_form_an_overlay_once_their_servers_are_removed()
    {
        Open(shops: 5);
        TestPeer laptop = Admit("laptop", "admin", NodeType.Member);
        Offices.ForEach(office => World.Run(() => laptop.Mesh.Roster.RemoveAsync(office.Id)));
        Pass(120);
        StopOffices();
        laptop.Leave();
        Pass(120);

        Assert.All(Shops, shop => Assert.Equal(4, shop.Mesh.FindMembers(AllShops).Count));
    }
}
