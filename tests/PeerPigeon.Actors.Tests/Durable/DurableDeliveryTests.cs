using System.Diagnostics;
using PeerPigeon.Actors.Documents;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class DurableDeliveryTests : DurableSpec
{
    [Fact]
    public void Messages_arrive_in_order_while_the_sender_is_offline_and_leave_no_garbage()
    {
        Edge.Crash();
        Restart(Office);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 50).Select(i => Enqueue(i))];
        World.Run(() => Office.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(1)));
        Office.Crash();
        Edge.Start();
        List<TopicMessage<int>> received = Subscribe<int>(Edge, "work");
        Pass(30);
        Assert.Equal(sent.Select((one, i) => (i, one.MessageId, "office")), received.Select(one => (one.Value, one.MessageId!, one.FromName!)));

        Restart(Edge);
        List<int> again = Serve(Edge);
        Pass(30);
        Office.Start();
        Pass(30);
        Assert.Empty(again);
        Assert.Equal((0, 0), (World.Peers.Sum(Bodies), Carrier.State!.Disk.QueueRows));
        Restart(Office);
        Array.ForEach(sent, AwaitReceipt);
    }

    [Fact]
    public void Message_of_one_kilobyte_costs_at_most_four_kilobytes_over_a_link_and_no_traffic_afterwards()
    {
        List<TopicMessage<string>> received = Subscribe<string>(Edge, "work");
        AwaitReceipt(Enqueue("opens the session"));
        Pass(120);
        long before = World.Links.Counters.BytesDelivered;
        AwaitReceipt(Enqueue(new string('x', 1000)));
        Pass(5);
        long after = World.Links.Counters.BytesDelivered;
        Assert.InRange(after - before, 1000, 4000);
        Assert.Equal((2, 0), (received.Count, World.Peers.Sum(Bodies)));
        Pass(5);
        Assert.InRange(World.Links.Counters.BytesDelivered - after, 0, 500);
    }

    [Fact]
    public void Throwing_handler_is_retried_with_backoff_before_later_messages()
    {
        List<int> calls = [];
        Edge.Mesh.Handle<int, int>("work", (value, _) =>
        {
            calls.Add(value);
            return calls.Count <= 3 ? throw new InvalidOperationException("not yet") : Task.FromResult(0);
        });
        Enqueue(1);
        Assert.InRange(SecondsOf(() => AwaitReceipt(Enqueue(2))), 7, 9);
        Assert.Equal([1, 1, 1, 1, 2], calls);
    }

    [Fact]
    public void Unfinished_message_is_redelivered_after_disposal_and_after_a_crash()
    {
        EnqueuedMessage sent = Enqueue(1);
        World.Run(async () =>
        {
            await using IAsyncEnumerator<TopicMessage<int>> reader = Edge.Mesh.SubscribeAsync<int>("work", AcceptingDurable).GetAsyncEnumerator();
            Assert.True(await reader.MoveNextAsync());
        });
        List<int> interrupted = Serve(Edge, seconds: 100);
        Pass(10);
        Restart(Edge);
        List<int> finished = Serve(Edge);
        AwaitReceipt(sent);
        Assert.Equal([1, 1], interrupted.Concat(finished));
    }

    [Fact]
    public void Overflow_of_a_subscription_drops_no_durable_message()
    {
        List<TopicMessage<int>> received = Subscribe<int>(Edge, "work", new() { Capacity = 1 }, secondsEach: 10);
        Pass(2);
        Publish(Office, "work", 0);
        Pass(1);
        Enqueue(-1);
        Pass(1);
        Publish(Office, "work", 1, 2, 3);
        Pass(30);
        Assert.Equal([(0, false), (-1, true), (3, false)], received.Select(one => (one.Value, one.MessageId is not null)));
    }

    [Fact]
    public void Unserved_and_undecodable_messages_block_nothing()
    {
        List<int> work = Serve(Edge);
        EnqueuedMessage unserved = Enqueue(1, "other"), bad = Enqueue("text");
        AwaitReceipt(Enqueue(3));
        Restart(Office);
        Fails(MeshErrors.BadContent, () => AwaitReceipt(bad));
        List<int> other = Serve(Edge, "other");
        AwaitReceipt(unserved);
        Assert.Equal([3, 1], work.Concat(other));
    }

    [Fact]
    public void Expiry_releases_a_stuck_handler_and_leaves_the_payload_only_at_the_sender()
    {
        Serve(Edge, "stuck", seconds: 10_000);
        Serve(Edge);
        EnqueuedMessage stuck = Enqueue(1, "stuck", seconds: 20), next = Enqueue(2);
        Assert.InRange(SecondsOf(() => Fails(MeshErrors.Expired, () => AwaitReceipt(stuck))), 19, 21);
        AwaitReceipt(next);
        Pass(5);
        Assert.Equal([1, 0, 0], World.Peers.Select(Bodies));
    }

    [Fact]
    public void Largest_payload_stays_in_order_and_is_not_listed_as_a_document()
    {
        List<DocumentChange> changes = [];
        _ = World.Begin(async () =>
        {
            await foreach (DocumentChange change in Edge.Mesh.Storage.WatchAsync())
                changes.Add(change);
        });
        List<TopicMessage<string>> received = Subscribe<string>(Edge, "work");
        Enqueue("waits", "other");
        Enqueue(new string('x', (1 << 20) - 2));
        AwaitReceipt(Enqueue("y"));
        Assert.Equal([(1 << 20) - 2, 1], received.Select(one => one.Value.Length));
        Assert.Empty(changes);
        Assert.Empty(World.Run(() => Carrier.Mesh.Storage.ListAsync()).Documents);
        Fails(MeshErrors.BadKey, () => World.Run(() => Office.Mesh.Storage.StoreAsync($"@{Office.Id}/{QueueKey.Prefix}m", 1)));
    }

    [Fact]
    public void Message_enqueued_in_fallback_arrives_at_home_with_its_trace()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = _ => true,
            Sample = (ref options) => options.Parent.TraceState == "durable=1" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        Office.Mesh.SetAllowGlobalFallback(true);
        Edge.Leave();
        Carrier.Leave();
        List<int> stranger = Serve(AddWithDisk("edge", mesh => mesh.NetworkName = "global"));
        World.WaitUntil(() => Office.Mesh.IsUsingGlobalFallback);
        Pass(10);
        ActivityTraceId? sentIn = null, handledIn = null;
        EnqueuedMessage sent = World.Run(async () =>
        {
            using Activity span = new Activity("test") { TraceStateString = "durable=1" }.Start();
            sentIn = span.TraceId;
            return await Office.Mesh.EnqueueAsync(To.Name("edge"), "work", 1, TimeSpan.FromHours(1));
        });
        Edge.Start();
        Edge.Mesh.Handle<int, ActivityTraceId?>("work", (_, _) => Task.FromResult(handledIn = Activity.Current?.TraceId));
        AwaitReceipt(sent);
        Assert.Equal(sentIn, handledIn);
        Assert.Empty(stranger);
    }

    [Fact]
    public void Messages_and_names_outlive_a_dropped_network_key()
    {
        NetworkKey key = NetworkKey.Create(new Random(1));
        List<MeshOptions> options = [];
        TestPeer sender = AddWithDisk("a", Configure), addressee = AddWithDisk("b", Configure);
        Send(1);
        addressee.Crash();
        string rotated = key.Rotate(World.Time.GetUtcNow().AddDays(-1), new Random(2)).WithoutOld(World.Time.GetUtcNow()).ToText();
        options.ForEach(mesh => mesh.NetworkKey = rotated);
        Restart(sender);
        Send(2);
        addressee.Start();
        List<int> received = Serve(addressee);
        Pass(30);
        Assert.Equal([1, 2], received);

        void Send(int value) => World.Run(() => sender.Mesh.EnqueueAsync(To.Name("b"), "work", value, TimeSpan.FromHours(1)));

        void Configure(MeshOptions mesh)
        {
            mesh.NetworkKey = key.ToText();
            options.Add(mesh);
        }
    }

    [Fact]
    public void Changed_id_of_a_name_must_be_accepted()
    {
        TestPeer successor = AddWithDisk("edge");
        Pass(10);
        Fails(MeshErrors.AmbiguousName, () => Enqueue(1));
        Edge.Leave();
        Pass(10);
        successor.Leave();
        Restart(Office);
        Fails(MeshErrors.NameChanged, () => Enqueue(1));
        Enqueue(1, options: new() { AcceptChangedId = true });
        Restart(Office);
        Assert.Equal(successor.Id, Enqueue(2).To);
    }

    [Fact]
    public void Peer_can_enqueue_to_itself()
    {
        List<int> received = Serve(Office);
        AwaitReceipt(Enqueue(1, to: To.Name("office")));
        Assert.Equal([1], received);
    }

    [Fact]
    public void Outbox_sends_without_a_disk_and_keeps_a_key_only_for_minutes()
    {
        TestPeer replica = Add("replica");
        ((PeerPigeonMesh)replica.Mesh).View.Queue.ChangeHost(host => host with { HasOutbox = true });
        List<int> received = ServeIgnoringToken(Edge, seconds: 0);
        Pass(10);
        CallOptions ofRow = new() { DeduplicationKey = "row/0", ReceiverKey = "row" };

        string first = Send();
        Pass(4 * 60);
        Assert.Equal(first, Send());
        Assert.Equal([1], received);

        Pass(2 * 60);
        Fails(MeshErrors.NoState, () => World.Run(() => replica.Mesh.EnqueueAsync(Edge.Id, "work", 2, Timeout.InfiniteTimeSpan)));
        Assert.NotEqual(first, Send(), StringComparer.Ordinal);

        string Send() => World.Run(() => replica.Mesh.EnqueueAsync(Edge.Id, "work", 1, Timeout.InfiniteTimeSpan, ofRow)).MessageId;
    }

    [Fact]
    public void Invalid_calls_fail_with_their_cause()
    {
        TestPeer diskless = Add("diskless"), unnamed = World.AddPeer("fleet");
        Pass(10);
        Fails(MeshErrors.NoState, () => World.Run(() => diskless.Mesh.EnqueueAsync(Edge.Id, "work", 1, TimeSpan.FromHours(1))));
        Fails(MeshErrors.NoState, () => Enqueue(1, to: To.Name("diskless")));
        Fails(MeshErrors.NoState, () => AwaitReceipt(Enqueue(1, to: unnamed.Id)));
        Fails(MeshErrors.UnknownPeer, () => Enqueue(1, to: To.Name("nobody")));
        Fails(MeshErrors.BadTopic, () => Enqueue(1, "work.*"));
        Fails(MeshErrors.NotFound, () => AwaitReceipt(new("nonsense", Edge.Id, default)));
        Assert.Throws<ArgumentOutOfRangeException>(() => Enqueue(1, seconds: 0));
        EnqueuedMessage sent = Enqueue(1);
        Task waiting = World.Begin(() => Office.Mesh.WaitForReceiptAsync(sent.MessageId));
        Pass(1);
        Office.Crash();
        Fails(MeshErrors.NotConnected, () => World.Run(() => waiting));
    }
}
