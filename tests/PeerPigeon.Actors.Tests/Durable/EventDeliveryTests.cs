using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The window is so small that parts also pass through every tail.</summary>
[Trait("Tier", "Commit")]
public sealed class EventDeliveryTests() : EventSpec("peerpigeon.storage.queue-window = 2")
{
    private static readonly int[] Ten = [.. Enumerable.Range(0, 10)];

    [Fact]
    public void Each_subscriber_gets_each_event_once_and_the_body_is_erased()
    {
        AddReplica("billing");
        AddReplica("billing");
        AddReplica("shipping", "order.*");
        AddReplica("stock", "stock.>");
        List<int> bystander = Serve(Edge, Paid);

        EnqueuedMessage[] sent = RaiseMany(10);
        Array.ForEach(sent, AwaitReceipt);

        AssertEachOnce("billing", Ten);
        AssertEachOnce("shipping", Ten);
        Assert.Equal(20, Handled.Count);
        Assert.Empty(bystander);
        Assert.All(Handled, message => Assert.Equal(sent[message.Value].MessageId, message.MessageId));
        Assert.All(sent, message => Assert.Equal(2, Describe(message).Parts!.Values.Sum()));
        Pass(5);
        Assert.Equal(0, Bodies(Office));
        Assert.Empty(WarningsOf(Office));
    }

    [Fact]
    public void Subscriber_that_is_off_delays_no_other_and_gets_its_events_from_one_body_after_restarts()
    {
        AddReplica("billing");
        TestPeer shipping = AddReplica("shipping");
        Stop(shipping);

        EnqueuedMessage[] sent = RaiseMany(10);
        Pass(2);
        AssertEachOnce("billing", Ten);
        Assert.Equal(1, Bodies(Office));
        Restart(Office);
        Pass(3600);
        Assert.Equal((10, 0), (StatusOf("shipping").Waiting, StatusOf("shipping").Replicas.Count));
        Assert.Empty(WarningsOf(Office));

        shipping.Start();
        Array.ForEach(sent, AwaitReceipt);
        AssertEachOnce("billing", Ten);
        AssertEachOnce("shipping", Ten);
    }

    [Fact]
    public void Failures_of_one_subscriber_are_retried_alone()
    {
        AddReplica("billing");
        AddReplica("shipping");
        AddReplica("audit");
        IsFailing = message => message.Subscriber != "billing";
        EnqueuedMessage sent = Raise(1, options: new() { MaxAttempts = 2 });
        Assert.Contains("1 of 3 subscribers", Fails(MeshErrors.Dead, () => AwaitReceipt(sent)).Message, StringComparison.Ordinal);
        IsFailing = _ => false;
        Restart(Office);

        Assert.Equal(1, World.Run(() => Office.Mesh.Queue.RetryAllAsync(new() { To = To.Subscriber("shipping") })));
        Pass(30);

        Assert.Equal(["billing", "shipping"], Handled.Select(message => message.Subscriber));
        Assert.Equal((0, 1), (StatusOf("shipping").Failed, StatusOf("audit").Failed));
        Assert.Equal(1, World.Run(() => Office.Mesh.Queue.RetryAllAsync(new() { To = To.Subscribers })));
        AwaitReceipt(sent);
    }

    [Fact]
    public void Ordering_key_holds_back_only_the_subscriber_that_fails()
    {
        AddReplica("billing");
        AddReplica("billing");
        AddReplica("shipping");
        IsFailing = message => message is { Subscriber: "billing", Value: 0, Attempt: < 4 };

        EnqueuedMessage[] sent = RaiseMany(10, new() { OrderingKey = "order-7" });
        Pass(2);
        Assert.Equal(Ten, ValuesOf("shipping"));
        Assert.Empty(ValuesOf("billing"));

        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal(Ten, ValuesOf("billing"));
    }

    [Fact]
    public void Scheduled_event_waits_for_its_time_also_when_it_is_retried_for_a_new_subscriber()
    {
        AddReplica("billing");
        CallOptions options = new() { NotBefore = World.Time.GetUtcNow().AddSeconds(200) };
        EnqueuedMessage known = Raise(1, options: options);
        EnqueuedMessage unknown = Raise(2, "order.late", options);
        Fails(MeshErrors.NoHandler, () => AwaitReceipt(unknown));
        AddReplica("reminders", "order.late");
        World.Run(() => Office.Mesh.Queue.RetryAsync(unknown.MessageId));
        Restart(Office);

        World.Advance(options.NotBefore.Value - World.Time.GetUtcNow() - TimeSpan.FromSeconds(1));
        Assert.Empty(Handled);
        Array.ForEach([known, unknown], AwaitReceipt);
        Assert.Equal([1, 2], Handled.Select(message => message.Value).Order());
    }

    [Fact]
    public void Batch_mixes_events_with_other_messages_and_a_batch_handler_gets_them()
    {
        List<int> values = [];
        List<int> work = Serve(Edge);
        TestPeer billing = Add("billing");
        billing.Mesh.HandleBatch<int>(Paid, (batch, _) =>
        {
            values.AddRange(batch.Select(message => message.Value));
            return Task.CompletedTask;
        }, new ReceiveOptions { Subscriber = "billing" });
        AwaitSubscribed(billing);
        MeshPubSub.Enqueue Event(int value) =>
            new(To.Subscribers, Paid, value, TimeSpan.FromDays(1), new CallOptions { DeduplicationKey = $"{value}" });

        IReadOnlyList<EnqueuedMessage> sent = World.Run(() => Office.Mesh.EnqueueBatchAsync(
            [Event(1), new MeshPubSub.Enqueue(To.Name("edge"), "work", 7, TimeSpan.FromDays(1)), Event(2), Event(1)]));
        Array.ForEach([.. sent], AwaitReceipt);

        Assert.Equal([false, false, false, true], sent.Select(message => message.IsDuplicate));
        Assert.Equal(sent[0].MessageId, sent[3].MessageId);
        Assert.Equal([1, 2], values.Order());
        Assert.Equal([7], work);
    }

    [Fact]
    public void Batch_that_the_disk_refuses_leaves_no_event_and_no_key()
    {
        AddReplica("billing");
        CallOptions options = new() { DeduplicationKey = "a" };
        Office.IsDiskFull = true;
        Fails(MeshErrors.StoreFull, () => Raise(1, options: options));
        Office.IsDiskFull = false;
        Pass(30);

        Assert.Empty(World.Run(() => Office.Mesh.Queue.ListAsync()));
        AwaitReceipt(Raise(2, options: options));
        AssertEachOnce("billing", 2);
    }

    [Fact]
    public void Repeated_key_returns_the_event_and_revives_only_the_parts_that_were_rejected()
    {
        AddReplica("billing");
        TestPeer shipping = AddReplica("shipping");
        Stop(shipping);
        CallOptions options = new() { DeduplicationKey = "order-7" };
        EnqueuedMessage first = Enqueue(1, Paid, seconds: 60, To.Subscribers, options);
        Fails(MeshErrors.Expired, () => AwaitReceipt(first));
        Restart(Office);
        shipping.Start();

        EnqueuedMessage second = Raise(1, options: options);
        AwaitReceipt(second);

        Assert.Equal((first.MessageId, true), (second.MessageId, second.IsDuplicate));
        Assert.True(Raise(1, options: options).IsDuplicate);
        Pass(10);
        Assert.Equal(["billing", "shipping"], Handled.Select(message => message.Subscriber));
    }

    [Fact]
    public void Event_with_a_key_is_still_found_after_it_has_left_the_history()
    {
        AddReplica("billing");
        EnqueuedMessage first = Raise(0, options: new() { DeduplicationKey = "0" });
        IEnumerable<MeshPubSub.Enqueue> later = Enumerable.Range(1, 1200).Select(value =>
            new MeshPubSub.Enqueue(To.Subscribers, Paid, value, TimeSpan.FromDays(1), new CallOptions { DeduplicationKey = $"{value}" }));
        foreach (MeshPubSub.Enqueue[] batch in later.Chunk(600))
            AwaitReceipt(World.Run(() => Office.Mesh.EnqueueBatchAsync(batch))[^1]);

        Assert.Empty(World.Run(() => Office.Mesh.Queue.ListAsync(new() { ParentId = first.MessageId })));
        Assert.Equal(QueueState.Handled, Describe(first).State);
        Assert.True(Raise(0, options: new() { DeduplicationKey = "0" }).IsDuplicate);
    }

    [Fact]
    public void One_process_runs_two_subscribers_of_one_topic_and_its_own_publisher()
    {
        TestPeer alone = World.AddPeer(mesh => (mesh.NetworkName, mesh.StatePath) = ("monolith", "state"));
        Listen(alone, "billing");
        Listen(alone, "shipping");
        Fails(MeshErrors.Conflict, () => Listen(alone, "billing"));

        EnqueuedMessage sent = Raise(1, from: alone);
        World.Run(() => alone.Mesh.WaitForReceiptAsync(sent.MessageId));
        AwaitSubscribed(alone);

        Assert.Equal(["billing", "shipping"], Handled.Select(message => message.Subscriber).Order());
    }

    [Fact]
    public void Handler_of_a_subscriber_takes_ordinary_work_but_no_request()
    {
        AddReplica("billing");

        AwaitReceipt(Enqueue(1, Paid, to: To.Any));
        Fails(MeshErrors.NoHandler, () => World.Run(() => Office.Mesh.AskAsync<int>(To.Any, Paid, 2)));

        Assert.Equal([(1, null)], Handled.Select(message => (message.Value, message.Subscriber)));
    }

    [Fact]
    public void Wait_for_copies_covers_the_subscribers_that_are_selected_later()
    {
        Stop(AddReplica("billing"));
        TestPeer orders = AddWithDisk("orders");

        Raise(1, from: orders);

        Fails(MeshErrors.NotAcknowledged, () => World.Run(() => orders.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromSeconds(30))));
    }

    [Fact]
    public void Misuse_is_refused_with_its_remedy()
    {
        ReceiveOptions options = new() { Subscriber = "billing" };

        Assert.Throws<ArgumentException>(() => new ReceiveOptions { Subscriber = "billing service" });
        Fails(MeshErrors.BadContent, () => Serve(Edge, Paid, options: options with { AcceptDurable = false }));
        Fails(MeshErrors.BadContent, () => World.Run(async () => await Edge.Mesh.SubscribeAsync<int>(Paid, options).FirstAsync()));
        Fails(MeshErrors.BadContent, () => Ask(Office, To.Subscribers, Paid));
        Fails(MeshErrors.BadContent, () => AskAll(Office, To.Subscribers, Paid));
        Fails(MeshErrors.BadContent, () => World.Run(() => Office.Mesh.WaitUntilKnownAsync(To.Subscribers)));
        Fails(MeshErrors.BadContent, () => World.Run(() => Office.Mesh.ResolveAsync(To.Subscriber("billing"))));
        Fails(MeshErrors.BadContent, () => Enqueue(1, Paid, to: To.Subscriber("billing")));
        Fails(MeshErrors.NoState, () => Raise(1, from: Add("diskless")));
    }
}
