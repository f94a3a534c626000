using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>How long a fleet takes to recover from each fault, and what the fault costs a shop's line.</summary>
public sealed class RecoveryTests : ChainSpec
{
    private const int Hour = 3600;

    [Fact]
    [Trait("Tier", "Commit")]
    public void Rolling_restart_of_the_servers_fails_no_request()
    {
        Open(shops: 10);
        List<Task<string>> requests = [];

        long kilobytes = KilobytesOf(() => Offices.ForEach(office =>
        {
            office.Leave();
            Sell(seconds: 5);
            Start(office);
            Sell(seconds: 20);
        }));

        Assert.All(requests, request => Assert.True(request.IsCompletedSuccessfully));
        Assert.InRange(kilobytes, 0, 100);

        void Sell(int seconds)
        {
            for (var i = 0; i < seconds; i++)
            {
                requests.AddRange(Shops.Select(shop => BeginAsk(shop, AnyOffice)));
                Pass(1);
            }
        }
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void One_server_loses_power()
    {
        Open(shops: 20);
        Office.Crash(isNoticed: false);

        AssertServed();
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(20, Hour, true)]
    [InlineData(20, Hour, false)]
    [InlineData(60, 180, true)]
    public void Both_servers_return_after_an_outage(int shops, int seconds, bool isNoticed)
    {
        Open(shops);
        Shops.ForEach(shop => World.Links.LimitBandwidth(shop.Id, 8000, 8000));

        long kilobytes = KilobytesOf(() =>
        {
            Offices.ForEach(office => office.Crash(isNoticed));
            Pass(seconds);
        });

        Assert.InRange(kilobytes, 0, 100);
        Assert.All(Shops, shop => Assert.Empty(shop.Mesh.GetPeers()));
        Offices.ForEach(Start);
        AssertServed();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Line_of_the_office_returns_after_three_hours()
    {
        Open(shops: 20);
        using (World.Disconnect(Offices[0]))
        using (World.Disconnect(Offices[1]))
            Assert.InRange(KilobytesOf(() => Pass(3 * Hour)), 0, 300);

        AssertServed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Paths_to_the_office_return_after_three_hours()
    {
        Open(shops: 20);
        using (World.Partition(Offices))
            Assert.InRange(KilobytesOf(() => Pass(3 * Hour)), 0, 3000);

        AssertServed();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Second_uplink_returns_within_five_minutes()
    {
        Open(shops: 8);
        using (World.Partition(Office))
            Assert.InRange(KilobytesOf(() => Pass(3 * Hour)), 0, 300);

        Pass(300);

        Assert.All(Shops, shop => Assert.True(AreLinked(shop, Office)));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void All_shops_start_together_on_slow_lines()
    {
        Open(shops: 150);
        Shops.ForEach(shop => shop.Crash());
        Shops.ForEach(shop => World.Links.LimitBandwidth(shop.Id, 16_000, 16_000));
        Pass(300);
        Shops.ForEach(Start);

        AssertServed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Day_without_the_hub_fails_no_request()
    {
        Open(shops: 5);
        World.Hub.Crash();

        long kilobytes = KilobytesOf(() =>
        {
            for (var hour = 0; hour < 24; hour++)
            {
                Pass(Hour);
                Assert.All(Shops, shop => Assert.StartsWith("office", Ask(shop, AnyOffice), StringComparison.Ordinal));
            }
        });

        Assert.InRange(kilobytes, 0, 300);
    }

    [Theory]
    [InlineData("the shop restarts")]
    [InlineData("the shop loses its line")]
    [InlineData("the servers restart")]
    [InlineData("all restart")]
    [Trait("Tier", "Commit")]
    public void Shop_returns_without_the_hub(string fault)
    {
        Open(shops: 5);
        World.Hub.Crash();
        Pass(60);
        TestPeer[] stopped = fault switch { "the shop restarts" => [Shops[0]], "the servers restart" => [.. Offices], "all restart" => [.. World.Peers], _ => [] };
        Array.ForEach(stopped, peer => peer.Crash());
        using (World.Disconnect(Shops[0]))
            Pass(600);
        Array.ForEach(stopped, Start);

        AssertServed();
        Pass(300);
        Assert.All(Shops, shop => Assert.Equal(2, shop.Mesh.GetPeers().Count));
        Assert.All(Offices, office => Assert.All(office.Mesh.GetMemberTable(), member => Assert.True(member.IsOnline, member.Name)));
    }

    [Fact]
    public void Server_without_a_hub_does_not_keep_offering_links_to_the_leaf_of_another()
    {
        Open(shops: 2);
        World.Hub.Crash();
        using IDisposable blocked = World.Links.Partition([Shops[0].Id], [Offices[1].Id]);
        Pass(300);

        Assert.InRange(KilobytesOf(() => Pass(600)), 0, 100);
        AssertServed();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Hub_returns_after_a_power_cut()
    {
        Open(shops: 10);
        World.Hub.Crash();
        World.Peers.ToList().ForEach(peer => peer.Crash(isNoticed: false));
        using (World.Partition(Offices))
        {
            World.Peers.ToList().ForEach(Start);
            Pass(600);
            World.Hub.Start();
        }

        AssertServed();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Lone_leaf_falls_back_and_returns_after_eight_idle_hours()
    {
        TestPeer stranger = World.AddPeer("global");
        Open(shops: 1, mesh => mesh.AllowGlobalFallback = true);
        StopOffices();
        World.WaitUntil(() => Shops[0].Mesh.IsUsingGlobalFallback, TimeSpan.FromSeconds(120));
        Assert.InRange(KilobytesOf(() => Pass(8 * Hour)), 0, 700);
        Assert.True(AreLinked(Shops[0], stranger));

        Offices.ForEach(Start);

        AssertServed();
    }

    [Fact]
    public void Leaf_returns_from_a_fallback_without_the_hub()
    {
        World.AddPeer("global");
        Open(shops: 1, mesh => mesh.AllowGlobalFallback = true);
        StopOffices();
        Pass(300);
        Assert.True(Shops[0].Mesh.IsUsingGlobalFallback);
        Assert.Equal([MeshStatus.Problem.NoServer], ProblemsOf(Shops[0]));

        World.Hub.Crash();
        Offices.ForEach(Start);

        AssertServed();
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Removed_shop_becomes_quiet()
    {
        Open(shops: 1);
        World.Run(() => Office.Mesh.Roster.RemoveAsync(Shops[0].Id));
        Pass(2 * Hour);

        Assert.InRange(KilobytesOf(() => Pass(Hour)), 0, 100);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Idle_day_of_fifty_leaves_is_cheap()
    {
        Open(shops: 50);
        Pass(Hour);
        long steps = World.Runtime.Steps;

        Assert.InRange(KilobytesOf(() => Pass(24 * Hour)), 0, 200);
        Assert.InRange(World.Runtime.Steps - steps, 0, 690_000);
    }
}
