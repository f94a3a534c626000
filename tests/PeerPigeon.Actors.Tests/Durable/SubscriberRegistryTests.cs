using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>How the network remembers, confirms, reports and deletes its subscribers.</summary>
[Trait("Tier", "Commit")]
public sealed class SubscriberRegistryTests() : EventSpec("peerpigeon.storage { queue-window = 2, queue-bytes = 4 MiB }")
{
    [Fact]
    public void One_state_directory_keeps_the_subscribers_when_every_process_restarts()
    {
        TestPeer billing = AddReplica("billing");
        Array.ForEach([billing, Office, Edge, Carrier], peer => peer.Crash());
        TestPeer orders = AddWithDisk("orders");
        Raise(1, from: orders);
        Pass(120);

        Carrier.Start();
        Pass(30);
        Stop(Carrier);
        billing.Start();
        Pass(30);

        AssertEachOnce("billing", 1);
    }

    [Fact]
    public void Confirmation_and_readiness_wait_for_a_member_that_is_paused()
    {
        TestPeer billing = Add("billing");
        Pass(15);
        Task confirmed;
        using (Office.Pause())
        {
            Listen(billing, "billing");
            confirmed = World.Begin(() => billing.Mesh.Queue.WaitUntilSubscribedAsync());
            Pass(4);
            Assert.False(confirmed.IsCompleted);
            Assert.True(((PeerPigeonMesh)billing.Mesh).IsSyncing);
        }

        World.WaitUntil(() => confirmed.IsCompletedSuccessfully);
        Assert.False(((PeerPigeonMesh)billing.Mesh).IsSyncing);
        AwaitReceipt(Raise(1));
    }

    [Fact]
    public void First_start_of_thirty_subscribers_costs_at_most_three_and_a_half_times_the_traffic_of_plain_handlers()
    {
        long plain = MeasureFirstStart(subscribes: false);

        Assert.InRange(MeasureFirstStart(subscribes: true), plain, plain * 7 / 2);

        static long MeasureFirstStart(bool subscribes)
        {
            using TestWorld world = new(seed: 1);
            TestPeer[] services = [.. Enumerable.Range(1, 30).Select(_ => world.AddPeer(mesh => mesh.NetworkName = "shop"))];
            foreach ((int number, TestPeer service) in services.Index())
            {
                ReceiveOptions options = new() { Subscriber = subscribes ? $"service-{number}" : null };
                service.Mesh.Handle<int, int>(Paid, (value, _) => Task.FromResult(value), options);
            }

            Array.ForEach(services, service => world.Run(() => service.Mesh.Queue.WaitUntilSubscribedAsync()));
            world.Advance(TimeSpan.FromSeconds(30));
            Assert.Equal(subscribes ? 30 : 0, world.Run(() => services[0].Mesh.Queue.GetUsageAsync()).Subscribers.Count);
            return world.Links.Counters.BytesDelivered;
        }
    }

    [Fact]
    public void Replica_without_a_link_is_not_confirmed()
    {
        TestPeer billing = Add("billing");
        Task confirmed;
        using (World.Disconnect(billing))
        {
            Listen(billing, "billing");
            confirmed = World.Begin(() => billing.Mesh.Queue.WaitUntilSubscribedAsync());
            Pass(300);
            Assert.False(confirmed.IsCompleted);
        }

        World.WaitUntil(() => confirmed.IsCompletedSuccessfully, TimeSpan.FromMinutes(5));
        Assert.Equal([billing.Id], StatusOf("billing").Replicas);
    }

    [Fact]
    public void Replica_that_lacks_a_new_topic_neither_receives_it_nor_removes_it()
    {
        TestPeer old = AddReplica("billing");
        TestPeer upgraded = AddReplica("billing");
        Listen(upgraded, "billing", "order.refunded");
        AwaitSubscribed(upgraded);
        Stop(upgraded);
        Restart(old);

        EnqueuedMessage sent = Raise(1, "order.refunded");
        Pass(120);
        Assert.Empty(Handled);
        Assert.Equal([Paid, "order.refunded"], StatusOf("billing").Topics);
        Assert.Contains("delete that topic of the subscriber", Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);

        upgraded.Start();
        Listen(upgraded, "billing", "order.refunded");
        AwaitReceipt(sent);
    }

    [Fact]
    public void Deletion_frees_the_backlog_of_a_publisher_that_was_off_and_a_new_replica_registers_again()
    {
        AddReplica("billing");
        TestPeer shipping = AddReplica("shipping");
        IsFailing = message => message.Subscriber == "shipping";
        Fails(MeshErrors.Dead, () => AwaitReceipt(Raise(-1, options: new() { MaxAttempts = 1 })));
        Fails(MeshErrors.Conflict, () => Delete("shipping"));
        Stop(shipping);
        RaiseMany(600);
        Pass(30);
        Stop(Office);

        Assert.Equal([Paid], Delete("shipping"));
        Office.Start();
        Pass(60);

        Assert.Equal(0, Bodies(Office));
        Assert.Equal(["billing"], UsageOf(Office).Subscribers.Select(one => one.Name));
        Assert.Empty(WarningsOf(Office));
        IsFailing = _ => false;
        AddReplica("shipping");
        AwaitReceipt(Raise(1000));
        AssertEachOnce("shipping", 1000);
    }

    [Fact]
    public void Deleting_a_topic_keeps_the_events_that_another_pattern_covers()
    {
        TestPeer audit = AddReplica("audit");
        Listen(audit, "audit", "*.*");
        AwaitSubscribed(audit);
        Stop(audit);
        EnqueuedMessage kept = Raise(1);
        EnqueuedMessage dropped = Raise(2, "stock.low");

        Assert.Contains("it has 'audit'", Fails(MeshErrors.NotFound, () => Delete("Audit")).Message, StringComparison.Ordinal);
        Assert.Contains("its topics are", Fails(MeshErrors.NotFound, () => Delete("audit", "stock.low")).Message, StringComparison.Ordinal);
        Delete("audit", "*.*");
        Fails(MeshErrors.Cancelled, () => AwaitReceipt(dropped));
        audit.Start();
        AwaitReceipt(kept);

        AssertEachOnce("audit", 1);
    }

    [Fact]
    public void Replica_that_was_cut_off_during_the_deletion_registers_again()
    {
        TestPeer billing = AddReplica("billing");
        using (World.Disconnect(billing))
        {
            Pass(300);
            Delete("billing");
        }

        Pass(120);
        AwaitReceipt(Raise(1));
        AssertEachOnce("billing", 1);
    }

    [Theory, InlineData(0, true), InlineData(-1000, false)]
    public void Subscriber_that_returns_alone_after_its_deletion_misses_no_event(int clockErrorHours, bool stopsAgain)
    {
        TestPeer billing = AddReplica("billing");
        TestPeer shipping = AddReplica("shipping");
        Stop(shipping);
        Delete("shipping");
        Stop(billing, Office, Edge, Carrier);
        shipping.ClockOffset = TimeSpan.FromHours(clockErrorHours);
        shipping.Start();
        AwaitSubscribed(shipping);
        if (stopsAgain)
        {
            AddWithDisk("newcomer");
            Pass(15);
            Stop(shipping);
        }

        Office.Start();
        Raise(1);
        Pass(60);
        if (stopsAgain)
            shipping.Start();
        Pass(60);

        AssertEachOnce("shipping", 1);
    }

    [Theory, InlineData(1, 25 * 3600), InlineData(600, 5)]
    public void Abandoned_subscriber_is_reported_by_age_or_size(int events, int seconds)
    {
        Stop(AddReplica("shipping"));

        RaiseMany(events);
        Pass(seconds);

        Assert.Contains("'shipping' has no running replica", Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);
        Assert.InRange(StatusOf("shipping").Bytes, 1, 1 << 19);
        Assert.InRange(StatusOf("shipping").OldestAge!.Value.TotalSeconds, seconds, seconds + 10);
    }

    [Fact]
    public void Registry_of_several_pages_reaches_a_newcomer()
    {
        TestPeer billing = Add("billing");
        for (var topic = 0; topic < 200; topic++)
            Listen(billing, "billing", $"order.kind-{topic}");
        AwaitSubscribed(billing);
        TestPeer orders = AddWithDisk("orders");

        EnqueuedMessage sent = Raise(1, "order.kind-199", from: orders);
        World.Run(() => orders.Mesh.WaitForReceiptAsync(sent.MessageId));

        Assert.Equal(200, Assert.Single(UsageOf(orders).Subscribers).Topics.Count);
    }

    [Fact]
    public void Subscribers_and_events_stay_in_their_home_network_during_a_fallback_and_after_a_switch()
    {
        TestPeer stranger = World.AddPeer(mesh => mesh.StatePath = "stranger");
        Listen(stranger, "stranger", ">");
        TestPeer lonely = World.AddPeer(mesh => (mesh.NetworkName, mesh.StatePath) = ("lonely", "lonely"));
        lonely.Mesh.Handle<int, int>(Paid, (value, _) => Task.FromResult(value), new ReceiveOptions { Subscriber = "secret" });
        World.WaitUntil(() => lonely.Mesh.GetStatus().IsInFallbackMode);
        AwaitSubscribed(lonely);
        Pass(30);
        EnqueuedMessage sent = Raise(1, from: lonely);
        World.Run(() => lonely.Mesh.WaitForReceiptAsync(sent.MessageId));

        AddReplica("billing");
        Switch("global");
        Pass(30);

        Assert.Empty(Handled);
        Assert.Equal(["secret"], UsageOf(lonely).Subscribers.Select(one => one.Name));
        Assert.Equal(["stranger"], UsageOf(stranger).Subscribers.Select(one => one.Name));
        Assert.Equal(["stranger"], UsageOf(Office).Subscribers.Select(one => one.Name));
    }
}
