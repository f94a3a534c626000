using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Which subscribers an event gets when its publisher is new, offline or cut off.</summary>
[Trait("Tier", "Commit")]
public sealed class EventSelectionTests() : EventSpec("peerpigeon.storage.queue-window = 2")
{
    private static readonly int[] Ten = [.. Enumerable.Range(0, 10)];

    [Fact]
    public void New_publisher_that_has_no_link_yet_selects_a_subscriber_that_is_off()
    {
        TestPeer billing = AddReplica("billing");
        Stop(billing);
        TestPeer orders = AddWithDisk("orders");
        using (World.Disconnect(orders))
        {
            Raise(1, from: orders);
            Pass(600);
            Restart(orders);
            Raise(2, from: orders);
            Pass(600);
        }

        Pass(120);
        Restart(orders);
        billing.Start();
        Pass(60);

        AssertEachOnce("billing", 1, 2);
        Assert.Equal(0, Bodies(orders));
    }

    [Fact]
    public void Subscriber_that_registers_while_the_publisher_is_offline_gets_its_events_in_order()
    {
        AddReplica("billing", "order.*");
        Listen(Office, "local", "order.*");
        AwaitSubscribed(Office);
        CallOptions options = new() { OrderingKey = "order-7" };
        using (World.Disconnect(Office))
        {
            Pass(120);
            AddReplica("audit", "order.*");
            Array.ForEach(Ten, value => Raise(value, $"order.{value % 2}", options));
            Pass(5);
            Assert.Equal(Ten, ValuesOf("local"));
        }

        // These meet the new registration while the earlier events are still open.
        for (var value = 10; value < 400; value++)
        {
            Raise(value, $"order.{value % 2}", options);
            Pass(0.1);
        }

        Pass(60);
        Assert.All(["local", "billing", "audit"], subscriber => Assert.Equal(Enumerable.Range(0, 400), ValuesOf(subscriber)));
    }

    [Fact]
    public void Parts_that_were_added_later_survive_restarts_beside_handled_and_failed_ones()
    {
        TestPeer billing = AddReplica("billing");
        IsFailing = message => message is { Subscriber: "billing", Value: 3 };
        EnqueuedMessage[] sent;
        TestPeer audit;
        using (World.Disconnect(Office))
        {
            Pass(120);
            audit = AddReplica("audit");
            Stop(audit);
            sent = RaiseMany(10, new() { MaxAttempts = 1 });
        }

        World.WaitUntil(() => ValuesOf("billing").Length == 9, TimeSpan.FromMinutes(5));
        Stop(billing);
        Restart(Office);
        Restart(Office);
        Assert.Equal((10, 1), (StatusOf("audit").Waiting, StatusOf("billing").Failed));
        audit.Start();
        Pass(60);

        AssertEachOnce("audit", Ten);
        Assert.Equal(Ten.Select(value => value == 3 ? QueueState.Dead : QueueState.Handled), sent.Select(message => Describe(message).State));
        Assert.Equal(1, Bodies(Office));
    }

    [Fact]
    public void Subscriber_that_registers_during_a_partition_gets_the_other_side_only_after_it()
    {
        AddReplica("billing");
        TestPeer audit = Add("audit");
        Pass(15);
        using (World.Partition(Edge, audit))
        {
            Pass(120);
            Listen(audit, "audit");
            AwaitSubscribed(audit);
            AwaitReceipt(Raise(1));
            Raise(2, from: Edge);
        }

        Pass(300);
        Raise(3);
        Pass(5);

        AssertEachOnce("audit", 2, 3);
        AssertEachOnce("billing", 1, 2, 3);
    }

    [Fact]
    public void Event_without_a_subscriber_fails_visibly_and_can_be_retried()
    {
        AddReplica("billing");
        EnqueuedMessage sent = Raise(1, "order.payed");

        Assert.Contains("'order.payed' has no subscriber", Fails(MeshErrors.NoHandler, () => AwaitReceipt(sent)).Message, StringComparison.Ordinal);
        Pass(2);
        Assert.Equal(QueueState.Rejected, Describe(sent).State);
        Assert.NotEmpty(WarningsOf(Office));

        AddReplica("audit", "order.>");
        World.Run(() => Office.Mesh.Queue.RetryAsync(sent.MessageId));
        AwaitReceipt(sent);
        AssertEachOnce("audit", 1);
    }

    [Fact]
    public void Events_wait_for_the_first_subscriber_of_a_network_and_that_is_reported()
    {
        EnqueuedMessage sent = Raise(1);
        Pass(70);
        Assert.Contains("1 event waits for the selection", Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);

        AddReplica("billing");
        AwaitReceipt(sent);
        Pass(2);

        AssertEachOnce("billing", 1);
        Assert.Empty(WarningsOf(Office));
    }

    [Fact]
    public void Open_event_can_be_cancelled_and_expires()
    {
        EnqueuedMessage cancelled = Raise(1);
        EnqueuedMessage brief = Enqueue(2, Paid, seconds: 20, To.Subscribers);
        Cancel(cancelled);

        Assert.Contains("before this peer had learned", Fails(MeshErrors.Expired, () => AwaitReceipt(brief)).Message, StringComparison.Ordinal);
        AddReplica("billing");
        Pass(10);
        Assert.Empty(Handled);
        Assert.Equal(QueueState.Cancelled, Describe(cancelled).State);
    }

    [Fact]
    public void Leaves_publish_and_subscribe_through_their_server()
    {
        AddWithDisk("server", mesh => mesh.NodeType = NodeType.Server);
        TestPeer till = AddWithDisk("till", mesh => mesh.NodeType = NodeType.Leaf);
        TestPeer idle = AddWithDisk("idle", mesh => mesh.NodeType = NodeType.Leaf);
        AddReplica("billing");
        Raise(1, from: till);
        Pass(60);

        AddReplica("screen", configure: mesh => mesh.NodeType = NodeType.Leaf);
        Raise(2, from: till);
        Pass(30);

        AssertEachOnce("billing", 1, 2);
        AssertEachOnce("screen", 2);
        Assert.Empty(UsageOf(idle).Subscribers);
    }
}
