using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The copies of a custodian whose addressee never returns, in a network without a roster.</summary>
public sealed class AbsentAddresseeTests : FormerMemberSpec
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Copy_of_a_handled_message_is_dropped_although_its_addressee_is_gone(bool isTemporary)
    {
        Edge.Leave();
        TestPeer addressee = isTemporary ? AddTemporary("replica") : AddWithDisk("shop");
        Pass(15);
        EnqueuedMessage sent = Enqueue(1, to: addressee.Id, seconds: 86_400);
        AwaitCopies(2);
        Carrier.Crash();
        Serve(addressee);
        AwaitReceipt(sent);
        addressee.Leave();
        Pass(120);
        if (!isTemporary)
            Forget(addressee.Id);
        Carrier.Start();
        Pass(660);

        Assert.Equal(0, Bodies(Carrier));
    }

    [Fact]
    public void Copy_of_a_message_to_all_is_dropped_only_if_its_own_part_has_an_outcome()
    {
        TestPeer shop = AddWithDisk("shop");
        Pass(15);
        Serve(Carrier);
        Enqueue(1, to: To.All, seconds: 86_400);
        AwaitCopies(3);
        Pass(5);
        Assert.Equal(2, Bodies(Carrier));
        Carrier.Crash();
        Serve(Edge);
        Pass(5);
        Edge.Crash();
        shop.Crash();
        Carrier.Start();
        Pass(660);

        Assert.Equal(1, Assert.Single(UsageOf(Carrier).Custody).Waiting);
        Assert.Equal(1, Bodies(Carrier));
    }

    [Fact]
    public void Copy_behind_many_waiting_ones_is_dropped_within_two_days()
    {
        const double Week = 7 * 86_400;
        for (var i = 0; i < 40; i++)
            Enqueue(i, "unread", Week);
        EnqueuedMessage sent = Enqueue(1, seconds: Week);
        AwaitCopies(2);
        Carrier.Crash();
        Serve(Edge);
        AwaitReceipt(sent);
        Edge.Crash();
        Carrier.Start();
        Pass(2 * 86_400);

        Assert.Equal(40, Bodies(Carrier));
    }

    [Fact]
    public void Work_and_events_have_no_copies_that_could_stay()
    {
        Edge.Mesh.Handle<int, int>("paid", (_, _, _) => Task.FromResult(0), new ReceiveOptions { Subscriber = "billing" });
        World.Run(() => Edge.Mesh.Queue.WaitUntilSubscribedAsync());
        Edge.Crash();
        Enqueue(1, to: To.Any);
        Enqueue(2, "paid", to: To.Subscribers);
        Pass(120);

        Assert.Equal((2, 0), (Bodies(Office), Bodies(Carrier)));
    }

    [Fact]
    public void Copy_that_only_the_clock_of_its_sender_has_expired_is_still_delivered()
    {
        Edge.Crash();
        EnqueuedMessage sent = Enqueue(1, seconds: 86_400);
        AwaitCopies(1);
        Office.ClockOffset = TimeSpan.FromDays(2);
        Restart(Office);
        Pass(3600);
        Assert.Equal(QueueState.Expired, Describe(sent).State);

        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);

        Assert.Equal([1], received);
    }

    [Fact]
    public void Copy_that_a_restored_sender_has_lost_stays()
    {
        Edge.Crash();
        Action restore = Office.BackUp();
        Enqueue(1, seconds: 86_400);
        AwaitCopies(1);
        Office.Crash();
        restore();
        Office.Start();
        Pass(3600);

        Assert.Equal(1, Bodies(Carrier));
    }
}
