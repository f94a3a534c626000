using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A removed machine that keeps running is still counted by the hub, but no member waits for its documents.</summary>
[Trait("Tier", "Commit")]
public sealed class RemovedMachineCatchUpTests : ChainSpec
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    [Fact]
    public void Members_that_restart_together_catch_up()
    {
        OpenAndRemoveOne(shops: 3);

        StopOffices();
        Shops.ForEach(shop => shop.Crash());
        Offices.ForEach(Start);
        Start(Shops[0]);
        Pass(60);

        Assert.All(Offices.Append(Shops[0]), peer => Assert.Equal(CatchUpState.Compared, peer.Mesh.Storage.CatchUp));
    }

    [Fact]
    public void Shop_catches_up_although_its_sources_fetch_its_outdated_version()
    {
        OpenAndRemoveOne(shops: 10);
        TestPeer shop = Admit("annex", "shop", NodeType.Member, KeepAll);
        Pass(60);
        shop.Crash();
        World.Run(() => Office.Mesh.Storage.StoreAsync("price", 2, Shared));
        Pass(600);

        Start(shop);

        Assert.Equal(CatchUpState.Compared, World.Run(() => shop.Mesh.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromSeconds(10))));
    }

    [Fact]
    public void Shop_catches_up_after_its_sources_have_fetched_the_writes_of_another()
    {
        OpenAndRemoveOne(shops: 10);
        (TestPeer writer, TestPeer shop) = (Shops[1], Admit("annex", "shop", NodeType.Member, KeepAll));
        Pass(60);
        Offices[1].Crash();
        shop.Crash();
        using (World.Partition(writer))
        {
            foreach (int number in Enumerable.Range(0, 20))
                World.Run(() => writer.Mesh.Storage.StoreAsync($"stock/{number}", new string('x', 10_000), Shared));
            writer.Crash();
        }

        Pass(600);
        World.Links.LimitBandwidth(writer.Id, 5000, null);
        Start(writer);
        Pass(20);
        Start(shop);
        Pass(120);

        Assert.Equal(CatchUpState.Compared, shop.Mesh.Storage.CatchUp);
    }

    [Fact]
    public void Only_running_member_is_alone()
    {
        OpenAndRemoveOne(shops: 1);
        StopOffices();
        Pass(60);

        Start(Office);
        Pass(60);

        Assert.Equal(CatchUpState.Alone, Office.Mesh.Storage.CatchUp);
    }

    private static void KeepAll(MeshOptions mesh) => mesh.Buckets = ["*"];

    // The hub names only the eight lowest ids, so with many shops no member can tell that it counts the removed one.
    private void OpenAndRemoveOne(int shops)
    {
        Open(shops, KeepAll);
        World.Run(() => Office.Mesh.Storage.StoreAsync("price", 1, Shared));
        TestPeer stolen = Shops.MaxBy(shop => shop.Id)!;
        Shops.Remove(stolen);
        World.Run(() => Office.Mesh.Roster.RemoveAsync(stolen.Id));
        Pass(300);
    }
}
