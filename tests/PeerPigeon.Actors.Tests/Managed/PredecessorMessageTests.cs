using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Copies that are encrypted for a replaced machine, and that their sender may be unable to send again.</summary>
public sealed class PredecessorMessageTests : ReplacementSpec
{
    [Theory]
    [InlineData("till", "office")]
    [InlineData("office", "till")]
    [Trait("Tier", "Commit")]
    public void Copies_whose_two_ends_are_replaced_are_kept_and_reported(string first, string second)
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        Admit("shop");
        SellAndDie(till, count: 3);
        Pass(600);
        Array.ForEach([first, second], name => Replace(name, deputy));
        Pass(60);

        Assert.Equal(3, deputy.State!.Disk.QueueBodies);
        Assert.Contains("both machines have been removed", WarningAt(deputy), StringComparison.Ordinal);
        World.Run(() => deputy.Mesh.Roster.DiscardMessagesAsync(till.Id));
        Pass(60);
        Assert.Equal((null, 0), (WarningAt(deputy), deputy.State!.Disk.QueueBodies));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "Commit")]
    public void Sales_of_a_dead_till_for_a_replaced_office_are_delivered_with_the_old_key(bool isTillFirst)
    {
        TestPeer deputy = Admit("deputy", "admin"), shop = Admit("shop");
        SellAndDie(Admit("till"), count: 40);
        if (isTillFirst)
            Replace("till", deputy);
        TestPeer successor = ReplaceOffice(deputy);
        if (!isTillFirst)
            Replace("till", deputy);
        Pass(60);
        Restart(successor);
        List<TopicMessage<int>> sales = Subscribe<int>(successor, "sales.till");
        Pass(120);

        Assert.Contains("40 durable messages", WarningAt(successor), StringComparison.Ordinal);
        Assert.Contains("pigeon queue decrypt", WarningAt(successor), StringComparison.Ordinal);
        IMeshQueue queue = successor.Mesh.Queue;
        QueuedMessage first = World.Run(() => queue.ListAsync(new() { From = To.Name("till") }))[0];
        Fails(MeshErrors.Conflict, () => World.Run(() => queue.RetryAsync(first.MessageId)));
        Assert.Equal(0, World.Run(() => queue.RetryAllAsync(new() { From = To.All })));
        Assert.Equal(0, World.Run(() => queue.PurgeFailedAsync(new() { From = To.All })));
        Fails(MeshErrors.Conflict, () => World.Run(() => queue.DecryptAsync(shop.Key!)));

        Assert.Equal(40, World.Run(() => queue.DecryptAsync(Office.Key!)));
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 40), sales.Select(sale => sale.Value));
        Assert.All(sales, sale => Assert.Equal("till", sale.FromName));
        Assert.All([successor, deputy, shop], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "Commit")]
    public void Custodians_keep_their_copies_until_a_successor_has_handled_them(bool decryptsFirst)
    {
        TestPeer deputy = Admit("deputy", "admin"), shop = Admit("shop");
        SellAndDie(Admit("till"), count: 3);
        TestPeer first = ReplaceOffice(deputy);
        Pass(120);
        Assert.Contains("3 durable messages", WarningAt(first), StringComparison.Ordinal);
        if (decryptsFirst)
            World.Run(() => first.Mesh.Queue.DecryptAsync(Office.Key!));
        Pass(60);
        first.Crash();

        TestPeer second = ReplaceOffice(deputy);
        List<int> sales = Serve(second, "sales.*");
        Pass(60);
        World.Run(() => second.Mesh.Queue.DecryptAsync(Office.Key!));
        Pass(60);

        Assert.Equal([0, 1, 2], sales);
        Assert.All([second, deputy, shop], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    [Fact]
    public void Copies_whose_key_is_lost_can_be_purged_by_their_ids()
    {
        TestPeer deputy = Admit("deputy", "admin"), shop = Admit("shop");
        SellAndDie(Admit("till"), count: 3);
        Remove(Office, deputy);
        TestPeer successor = Redeem(World.Run(() => deputy.Mesh.Roster.InviteAsync("office", ["admin"])));
        AwaitAdmission(successor);
        Pass(60);

        IReadOnlyList<QueuedMessage> copies = World.Run(() => successor.Mesh.Queue.ListAsync(new() { From = To.All }));
        Assert.Equal([QueueState.Waiting, QueueState.Waiting, QueueState.Waiting], copies.Select(copy => copy.State));
        foreach (QueuedMessage copy in copies)
            World.Run(() => successor.Mesh.Queue.PurgeAsync(copy.MessageId));
        Pass(1200);

        Assert.All([successor, deputy, shop], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "Commit")]
    public void Copies_for_a_replaced_office_outlast_their_expiry_and_a_full_disk(bool isTillReplaced)
    {
        TestPeer deputy = Admit("deputy", "admin");
        Admit("shop");
        SellAndDie(Admit("till"), count: 3, lifetime: TimeSpan.FromMinutes(10));
        if (isTillReplaced)
            Replace("till", deputy);
        string invitation = Replace("office", deputy);
        Pass(1200);
        TestPeer successor = Redeem(invitation);
        AwaitAdmission(successor);
        Pass(60);

        successor.IsDiskFull = true;
        Assert.Equal(3, World.Run(() => successor.Mesh.Queue.DecryptAsync(Office.Key!)));
        successor.Crash();
        successor.IsDiskFull = false;
        successor.Start();
        List<int> sales = Serve(successor, "sales.*");
        Pass(10);
        Assert.Empty(sales);
        World.Run(() => successor.Mesh.Queue.RetryAllAsync(new() { From = To.All }));
        Pass(10);

        Assert.Equal([0, 1, 2], sales);
    }

    [Fact]
    public void Copies_for_a_removed_member_expire_while_their_sender_is_there_to_report_it()
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        Admit("shop");
        SellAndDie(till, count: 3, lifetime: TimeSpan.FromMinutes(10));
        Remove(Office, deputy);
        till.Start();
        Pass(1200);

        Assert.Equal(0, deputy.State!.Disk.QueueBodies);
        Assert.Contains("3 durable messages", WarningAt(till), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Copies_that_are_decrypted_during_a_fallback_are_delivered_once_and_stay_in_their_network()
    {
        TestPeer deputy = Admit("deputy", "admin"), shop = Admit("shop"), stranger = World.AddPeer(mesh => mesh.StatePath = "stranger");
        List<TopicMessage<int>> leaked = Subscribe<int>(stranger, "sales.*");
        SellAndDie(Admit("till"), count: 3);
        TestPeer successor = Redeem(Replace("office", deputy), mesh => mesh.AllowGlobalFallback = true);
        AwaitAdmission(successor);
        List<int> sales = Serve(successor, "sales.*");
        Pass(60);
        deputy.Leave();
        shop.Leave();
        World.WaitUntil(() => successor.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(10));

        Assert.Equal(3, World.Run(() => successor.Mesh.Queue.DecryptAsync(Office.Key!)));
        Pass(60);
        deputy.Start();
        shop.Start();
        Pass(600);

        Assert.Equal([0, 1, 2], sales);
        Assert.Empty(leaked);
        Assert.All([successor, deputy, shop, stranger], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    [Fact]
    public void Only_the_sales_that_a_restored_till_has_lost_need_the_old_key()
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        Admit("shop");
        Office.Leave();
        World.Run(() => till.Mesh.EnqueueAsync(To.Name("office"), "sales.till", -1, Day));
        Action restore = till.BackUp();
        SellAndDie(till, count: 3);
        restore();
        TestPeer successor = ReplaceOffice(deputy);
        List<int> sales = Serve(successor, "sales.*");
        till.Start();
        Pass(180);
        Assert.Equal([-1], sales);
        Assert.Contains("3 durable messages", WarningAt(successor), StringComparison.Ordinal);

        Assert.Equal(3, World.Run(() => successor.Mesh.Queue.DecryptAsync(Office.Key!)));
        Pass(60);

        Assert.Equal([-1, 0, 1, 2], sales);
        Assert.All([successor, deputy, till], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Copies_give_way_to_the_messages_that_a_slow_sender_sends_again()
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        Admit("shop");
        SellAndDie(till, count: 2000);
        TestPeer successor = ReplaceOffice(deputy);
        List<int> sales = Serve(successor, "sales.*");
        World.Links.LimitBandwidth(till.Id, 4000, 4000);
        till.Start();
        World.WaitUntil(() => WarningAt(successor) is not null, TimeSpan.FromMinutes(10));
        Pass(600);

        Assert.Equal(Enumerable.Range(0, 2000), sales);
        Assert.All([successor, deputy, till], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    private TestPeer ReplaceOffice(TestPeer admin)
    {
        TestPeer successor = Redeem(Replace("office", admin));
        AwaitAdmission(successor);
        return successor;
    }
}
