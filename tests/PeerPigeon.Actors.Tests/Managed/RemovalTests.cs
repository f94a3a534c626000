using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class RemovalTests : ManagedSpec
{
    [Fact]
    public void Removed_member_loses_its_links_and_the_others_keep_their_data()
    {
        TestPeer stolen = Admit("stolen"), shop = Admit("shop");
        Store(stolen, "before", 1);
        Pass(5);
        shop.Leave();
        EnqueuedMessage waiting = World.Run(() => Office.Mesh.EnqueueAsync(shop.Id, "work", 5, TimeSpan.FromDays(1)));
        EnqueuedMessage orphan = World.Run(() => Office.Mesh.EnqueueAsync(stolen.Id, "work", 6, TimeSpan.FromDays(1)));

        Remove(stolen);
        Store(Office, "after", 2);
        Restart(Office);
        shop.Start();
        List<int> handled = Serve(shop);
        World.Run(() => Office.Mesh.WaitForReceiptAsync(waiting.MessageId));
        Pass(30);

        Assert.Equal([5], handled);
        Assert.Equal((1, 2), (Read(shop, "before"), Read(shop, "after")));
        Assert.Equal(QueueState.Dead, World.Run(() => Office.Mesh.Queue.GetAsync(orphan.MessageId)).State);
        Assert.Equal((MeshRoster.Admission.Removed, 0), (stolen.Mesh.Roster.State, stolen.Mesh.GetPeers().Count));
        Assert.Equal([shop.Id], Office.Mesh.GetMembers().Members.Select(member => member.PeerId));
        AssertForbidden("has been removed", () => stolen.Mesh.PublishAsync("sales", 1));
    }

    [Fact]
    public void Dead_letter_for_a_replaced_machine_is_retried_at_its_successor()
    {
        TestPeer broken = Admit("shop");
        broken.Crash();
        EnqueuedMessage sent = World.Run(() => Office.Mesh.EnqueueAsync(To.Name("shop"), "work", 5, TimeSpan.FromDays(1)));
        Remove(broken);
        Pass(5);
        Fails(MeshErrors.UnknownPeer, () => World.Run(() => Office.Mesh.Queue.RetryAsync(sent.MessageId)));

        TestPeer successor = Admit("shop");
        World.Run(() => Office.Mesh.Queue.RetryAsync(sent.MessageId));
        Pass(5);
        Restart(Office);
        List<int> handled = Serve(successor);
        World.Run(() => Office.Mesh.WaitForReceiptAsync(sent.MessageId));

        Assert.Equal([5], handled);
    }

    [Fact]
    public void Records_of_a_removed_member_are_hidden_and_their_keys_can_be_written_again()
    {
        TestPeer stolen = Admit("stolen"), shop = Admit("shop"), away = Admit("away");
        foreach (int value in Enumerable.Range(1, 3))
            World.Run(() => stolen.Mesh.Dht.PutAsync("price", value));
        away.Leave();
        Remove(stolen);
        away.Start();
        Pass(10);

        Assert.All([Office, shop, away], peer => Assert.Null(World.Run(() => peer.Mesh.Dht.GetAsync("price"))));
        World.Run(() => shop.Mesh.Dht.PutAsync("price", 9));
        Assert.Equal(9, World.Run(() => away.Mesh.Dht.GetAsync<int>("price")));
    }

    [Fact]
    public void Offline_member_catches_up_on_many_removals_without_an_admin()
    {
        TestPeer away = Admit("away"), informed = Admit("informed");
        away.Leave();
        for (var i = 0; i < 20; i++)
        {
            TestPeer stolen = Admit($"stolen-{i}");
            Remove(stolen);
            stolen.Crash();
            Store(Office, $"doc-{i}", i);
        }

        Pass(10);
        Office.Leave();
        away.Start();
        Serve(informed);

        Assert.Equal("informed", Ask(away, To.Name("informed")));
        Pass(10);
        Assert.Equal(["away", "informed", "office"], NamesAt(away));
        Assert.All(Enumerable.Range(0, 20), i => Assert.Equal(i, Read(away, $"doc-{i}")));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Large_roster_reaches_a_member_on_a_slow_line()
    {
        TestPeer away = Admit("away");
        away.Leave();
        World.Run(async () =>
        {
            for (var i = 0; i < 3000; i++)
                await Office.Mesh.Roster.SetRolesAsync(away.Id, [$"role-{i}"]);
        });
        World.Links.LimitBandwidth(away.Id, upBytesPerSecond: 4000, downBytesPerSecond: 4000);
        away.Start();

        World.WaitUntil(() => away.Mesh.GetPeers().Count == 1, TimeSpan.FromMinutes(10));
        Assert.Equal(["role-2999"], away.Mesh.Roster.Roles);
    }

    [Fact]
    public void Removal_that_was_lost_in_a_short_outage_is_sent_again()
    {
        TestPeer stolen = Admit("stolen"), shop = Admit("shop");
        stolen.Leave();
        using (World.Partition(shop))
        {
            Remove(stolen);
            Pass(0.2);
        }

        World.WaitUntil(() => NamesAt(shop).Length == 2, TimeSpan.FromMinutes(2));
    }

    [Fact]
    public void Removal_is_in_force_on_a_full_disk_and_is_saved_later()
    {
        TestPeer stolen = Admit("stolen"), shop = Admit("shop");
        shop.State!.Roster.IsFull = Office.State!.Roster.IsFull = true;

        Fails(MeshErrors.StoreFull, () => Remove(stolen));
        Pass(5);
        Assert.Empty(stolen.Mesh.GetPeers());

        shop.State.Roster.IsFull = false;
        Pass(31);
        Office.Crash();
        Restart(shop);
        Assert.Equal(["office", "shop"], NamesAt(shop));
    }

    [Fact]
    public void Recovery_key_undoes_what_a_stolen_admin_has_signed()
    {
        TestPeer laptop = Admit("laptop", "admin"), shop = Admit("shop");
        string lastValid = Office.Mesh.Roster.GetHistory()[^1].Id;
        Remove(Office, admin: laptop);
        Pass(5);
        Assert.Equal(["laptop", "shop"], NamesAt(shop));

        ManagedNetwork network = ((PeerPigeonMesh)Office.Mesh).View.Managed!;
        Office.Crash();
        ManagedSetup.Recover(network, World.RecoveryKey, laptop.Id, lastValid, World.Time.GetUtcNow());
        Office.Start();
        Serve(shop);

        World.WaitUntil(() => NamesAt(shop) is ["office", "shop"] && laptop.Mesh.Roster.State == MeshRoster.Admission.Removed);
        Assert.Equal("shop", Ask(Office, To.Name("shop")));
    }

    [Fact]
    public void Traffic_stops_after_a_removal_although_the_removed_member_keeps_running()
    {
        TestPeer stolen = Admit("stolen");
        Admit("shop");
        Remove(stolen);
        World.Advance(TimeSpan.FromHours(2));
        long before = World.Links.Counters.BytesDelivered;

        World.Advance(TimeSpan.FromHours(1));

        Assert.InRange(World.Links.Counters.BytesDelivered - before, 0, 10_000);
    }
}
