using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a removal or a replacement does to the durable messages from and for a machine.</summary>
[Trait("Tier", "Commit")]
public sealed class ReplacementTests : ReplacementSpec
{
    [Fact]
    public void Copied_sales_of_a_replaced_till_are_delivered_with_its_name_and_roles()
    {
        Allow("'publish': ['sales.{name}']");
        TestPeer deputy = Admit("deputy", "admin");
        SellAndDie(Admit("till"), count: 40);

        Replace("till", deputy);
        Office.Start();
        List<TopicMessage<int>> sales = Subscribe<int>(Office, "sales.till");
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 40), sales.Select(sale => sale.Value));
        Assert.All(sales, sale => Assert.Equal(("till", "shop"), (sale.FromName, sale.FromRoles.Single())));
        Assert.Equal(0, Office.State!.Disk.QueueBodies + deputy.State!.Disk.QueueBodies);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sales_of_a_removed_till_are_held_and_reported_until_an_admin_decides(bool releases)
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        SellAndDie(till, count: 3);
        Remove(till, deputy);
        Replace("till", deputy);
        Pass(5);
        Assert.Contains("3 durable messages of the removed member 'till'", WarningAt(deputy), StringComparison.Ordinal);
        Office.Start();
        Pass(60);
        Restart(Office);
        List<int> sales = Serve(Office, "sales.*");
        Pass(60);

        Assert.Empty(sales);
        Assert.Contains("pigeon queue release", WarningAt(Office), StringComparison.Ordinal);
        QueuedMessage last = World.Run(() => Office.Mesh.Queue.ListAsync(new() { From = To.Name("till") }))[^1];
        Assert.Equal(2, World.Run(() => Office.Mesh.Queue.GetContentAsync(last.MessageId)).ValueAs<int>());

        World.Run(() => releases ? deputy.Mesh.Roster.ReleaseMessagesAsync(To.Name("till")) : deputy.Mesh.Roster.DiscardMessagesAsync(till.Id));
        Pass(60);

        Assert.Equal(releases ? [0, 1, 2] : [], sales);
        Assert.All([Office, deputy], peer => Assert.Equal((null, 0), (WarningAt(peer), peer.State!.Disk.QueueBodies)));
    }

    [Fact]
    public void Removal_after_a_replacement_holds_what_has_not_been_delivered()
    {
        TestPeer deputy = Admit("deputy", "admin");
        SellAndDie(Admit("till"), count: 3);
        Replace("till", deputy);

        World.Run(() => deputy.Mesh.Roster.RemoveAsync(To.Name("till")));
        Office.Start();
        List<int> sales = Serve(Office, "sales.*");
        Pass(60);

        Assert.Empty(sales);
    }

    [Fact]
    public void Sales_that_expire_at_a_custodian_while_they_are_held_can_be_retried_at_the_office()
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        SellAndDie(till, count: 3, TimeSpan.FromMinutes(10));
        Remove(till, deputy);
        Pass(3600);
        Office.Start();
        List<int> sales = Serve(Office, "sales.*");
        World.Run(() => Office.Mesh.Roster.ReleaseMessagesAsync(till.Id));
        Pass(120);
        Assert.Empty(sales);

        Assert.Equal(3, World.Run(() => Office.Mesh.Queue.RetryAllAsync(new() { From = To.All })));
        Pass(10);

        Assert.Equal([0, 1, 2], sales);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Waiting_messages_follow_a_replaced_name_in_order(bool isRemovedFirst, bool restarts)
    {
        TestPeer old = Admit("till");
        Admit("custodian");
        old.Crash();
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 600).Select(value => Command(value, key: $"{value}"))];
        EnqueuedMessage byId = World.Run(() => Office.Mesh.EnqueueAsync(old.Id, "work", -1, Day));
        if (isRemovedFirst)
            Remove(old);
        Pass(5);
        string invitation = Replace("till");
        Command(600);
        World.Run(() => Office.Mesh.EnqueueAllAsync(To.Role("shop"), "work", 601, Day));

        TestPeer successor = Redeem(invitation);
        World.WaitUntil(() => NamesAt(Office).Contains("till"));
        Command(602);
        if (restarts)
            Restart(Office);
        Command(603);
        List<int> handled = Serve(successor);
        Pass(120);

        Assert.Equal(Enumerable.Range(0, 604), handled);
        Assert.Equal((sent[7].MessageId, true), Command(7, key: "7") is var again ? (again.MessageId, again.IsDuplicate) : default);
        Assert.Equal(QueueState.Handled, World.Run(() => Office.Mesh.Queue.GetAsync(sent[^1].MessageId)).State);
        Assert.Equal(QueueState.Dead, World.Run(() => Office.Mesh.Queue.GetAsync(byId.MessageId)).State);
    }

    [Fact]
    public void Successor_without_the_right_gets_the_messages_only_after_it_has_been_given_it()
    {
        Allow("'subscribe': ['work']");
        Admit("till").Crash();
        EnqueuedMessage sent = Command(1);
        TestPeer successor = Redeem(World.Run(() => Office.Mesh.Roster.InviteAsync("till", ["shpo"], replace: true)));
        Pass(30);
        Assert.Equal((QueueState.Dead, 0), (World.Run(() => Office.Mesh.Queue.GetAsync(sent.MessageId)).State, successor.State!.Disk.QueueBodies));

        World.Run(() => Office.Mesh.Roster.SetRolesAsync(successor.Id, ["shop"]));
        Pass(5);
        List<TopicMessage<int>> handled = Subscribe<int>(successor, "work");
        Pass(5);

        Assert.Equal(sent.MessageId, Assert.Single(handled).MessageId);
    }

    [Fact]
    public void Copies_are_not_confirmed_while_the_addressee_is_being_replaced()
    {
        Admit("custodian");
        Admit("till").Crash();
        Command(1);
        World.Run(() => Office.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(1)));
        Replace("till");
        Pass(5);

        Fails(MeshErrors.NotAcknowledged, () => World.Run(() => Office.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(1))));
    }

    [Fact]
    public void Replacement_on_a_full_disk_changes_nothing()
    {
        TestPeer till = Admit("till");
        Office.State!.Roster.IsFull = true;

        Fails(MeshErrors.StoreFull, () => Replace("till"));
        Pass(5);

        Assert.Equal((MeshRoster.Admission.Member, 0), (till.Mesh.Roster.State, Office.Mesh.Roster.GetSnapshot().Invitations.Length));
    }

    [Fact]
    public void Removed_machine_can_read_its_documents_and_unsent_messages_but_not_write()
    {
        TestPeer till = Admit("till");
        Store(till, "takings", 7);
        EnqueuedMessage unsent = World.Run(() => till.Mesh.EnqueueAsync(To.Name("office"), "sales.till", 5, Day));
        Remove(till);
        Pass(5);
        Restart(till);

        Assert.Equal(7, Read(till, "takings"));
        Assert.Equal(5, World.Run(() => till.Mesh.Queue.GetContentAsync(unsent.MessageId)).ValueAs<int>());
        Fails(MeshErrors.Forbidden, () => Store(till, "takings", 8));
    }

    [Fact]
    public void Messages_with_a_receipt_at_a_custodian_do_not_run_again_at_the_successor()
    {
        TestPeer deputy = Admit("deputy", "admin"), till = Admit("till");
        Admit("shop");
        SellAndDie(till, count: 200);
        Office.Start();
        List<int> booked = Serve(Office, "sales.*");
        Pass(600);
        Office.Crash();
        TestPeer successor = Redeem(Replace("office", deputy));
        AwaitAdmission(successor);
        List<int> again = Serve(successor, "sales.*");
        till.Start();
        Pass(120);

        Assert.Equal((200, 0, 0), (booked.Count, again.Count, till.State!.Disk.QueueBodies));
    }

    [Fact]
    public void Removing_a_name_that_awaits_its_successor_ends_the_invitation_and_the_name()
    {
        Admit("till").Crash();
        string invitation = Replace("till");
        World.Run(() => Office.Mesh.Roster.RemoveAsync(To.Name("till")));

        Assert.Contains("withdrawn", Assert.Throws<MeshException>(() => AwaitAdmission(Redeem(invitation))).Message, StringComparison.Ordinal);
        Fails(MeshErrors.UnknownPeer, () => Command(1));
    }

    [Fact]
    public void Repeated_discard_does_not_reach_another_machine_of_the_name_and_cannot_be_released()
    {
        TestPeer stolen = Admit("till");
        Remove(stolen);
        AwaitAdmission(Redeem(Replace("till")));
        Replace("till");
        World.Run(() => Office.Mesh.Roster.DiscardMessagesAsync(To.Name("till")));

        Fails(MeshErrors.AmbiguousName, () => World.Run(() => Office.Mesh.Roster.DiscardMessagesAsync(To.Name("till"))));
        Fails(MeshErrors.Conflict, () => World.Run(() => Office.Mesh.Roster.ReleaseMessagesAsync(stolen.Id)));
    }

    [Fact]
    public void Removal_of_a_name_at_a_laptop_that_has_missed_its_replacement_is_reported()
    {
        TestPeer laptop = Admit("laptop", "admin");
        Admit("till").Crash();
        laptop.Leave();
        AwaitAdmission(Redeem(Replace("till")));
        using (World.Disconnect(laptop))
        {
            laptop.Start();
            World.Run(() => laptop.Mesh.Roster.RemoveAsync(To.Name("till")));
        }

        Pass(120);
        Assert.Contains("if its successor was meant", Assert.Single(laptop.Mesh.Roster.GetSnapshot().Problems), StringComparison.Ordinal);
        World.Run(() => laptop.Mesh.Roster.RemoveAsync(To.Name("till")));
        Assert.Empty(laptop.Mesh.Roster.GetSnapshot().Problems);
    }

    [Fact]
    public void Messages_return_from_a_successor_whose_admission_is_void()
    {
        TestPeer laptop = Admit("laptop", "admin"), deputy = Admit("deputy", "admin"), till = Admit("till");
        Array.ForEach([laptop, till], peer => peer.Leave());
        Command(1);
        TestPeer wrong = Redeem(Replace("till", deputy));
        AwaitAdmission(wrong);
        Pass(60);
        Array.ForEach([wrong, deputy], peer => peer.Crash());
        ForceRemoval(deputy, laptop);
        till.Start();
        List<int> commands = Serve(till);
        Command(2);
        Pass(120);

        Assert.Equal([1, 2], commands);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sales_of_a_till_with_a_void_admission_can_be_delivered(bool wasReplaced)
    {
        Allow("'publish': ['sales.{name}']");
        TestPeer laptop = Admit("laptop", "admin"), deputy = Admit("deputy", "admin");
        laptop.Leave();
        TestPeer till = Admit("till", admin: deputy);
        SellAndDie(till, count: 3);
        Office.Start();
        Pass(60);
        if (wasReplaced)
            Replace("till", deputy);
        Pass(5);
        deputy.Crash();
        ForceRemoval(deputy, laptop);

        MeshRoster roster = laptop.Mesh.Roster;
        if (wasReplaced)
        {
            World.Run(() => roster.RepairAsync(null));
        }
        else
        {
            Fails(MeshErrors.Conflict, () => World.Run(() => roster.ReleaseMessagesAsync(till.Id)));
            World.Run(() => roster.RemoveAsync(To.Name("till")));
            World.Run(() => roster.ReleaseMessagesAsync(till.Id));
        }

        List<int> sales = Serve(Office, "sales.*");
        Pass(120);
        Assert.Equal([0, 1, 2], sales);
    }

    [Fact]
    public void Invitation_stays_withdrawn_when_its_withdrawal_becomes_void()
    {
        TestPeer laptop = Admit("laptop", "admin"), deputy = Admit("deputy", "admin");
        string invitation = Invite("till", admin: laptop);
        Pass(5);
        laptop.Leave();
        World.Run(() => deputy.Mesh.Roster.WithdrawAsync("till"));
        Pass(5);
        deputy.Crash();
        ForceRemoval(deputy, laptop);

        Assert.Contains("withdrawn", Assert.Throws<MeshException>(() => AwaitAdmission(Redeem(invitation))).Message, StringComparison.Ordinal);
    }

    private void ForceRemoval(TestPeer admin, TestPeer stale)
    {
        using (World.Disconnect(stale))
        {
            stale.Start();
            World.Run(() => stale.Mesh.Roster.RemoveAsync(admin.Id, force: true));
        }

        Pass(120);
    }

    private EnqueuedMessage Command(int value, string? key = null) =>
        World.Run(() => Office.Mesh.EnqueueAsync(To.Name("till"), "work", value, Day, new CallOptions { DeduplicationKey = key }));
}
