using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class DurableFaultTests() : DurableSpec("peerpigeon.storage.queue-bytes = 256 KiB")
{
    private static readonly string Large = new('x', 20_000);

    [Fact]
    public void Restored_sender_loses_nothing_that_a_custodian_has_and_repeats_nothing()
    {
        EnqueuedMessage first = Enqueue(1);
        Pass(5);
        Action restore = Office.State!.Disk.BackUp();
        List<int> before = Serve(Edge);
        AwaitReceipt(first);
        Edge.Crash();
        Enqueue(2);
        AwaitCopies(1);
        Office.Crash();
        restore();
        Office.Start();
        EnqueuedMessage third = Enqueue(3);
        Pass(20);
        Edge.Start();
        List<int> after = Serve(Edge);
        Array.ForEach([first, third], AwaitReceipt);
        Pass(30);
        Assert.Equal([1, 2, 3], before.Concat(after).Order());
    }

    [Fact]
    public void Restored_addressee_asks_the_sender_before_it_repeats_a_message()
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 300).Select(i => Enqueue(i))];
        Pass(5);
        Action restore = Edge.State!.Disk.BackUp();
        Serve(Edge);
        AwaitReceipt(sent[^1]);
        Edge.Crash();
        restore();
        Edge.Start();
        List<int> received = Serve(Edge);
        AwaitReceipt(Enqueue(-1));
        Assert.Equal([-1], received);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Custodian_that_lacks_an_earlier_message_neither_reorders_nor_blocks_permanently(bool senderReturns)
    {
        Edge.Crash();
        Enqueue(1);
        Enqueue(2);
        AwaitCopies(1);
        Office.Crash();
        Carrier.Crash();
        NetworkName network = Carrier.Mesh.OriginalNetworkName;
        Carrier.State!.Disk.WriteQueue(network, [Carrier.State.Disk.ReadQueue(network).MinBy(row => row.Number)! with { Head = null }], true);
        Carrier.Start();
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(300);
        Assert.Empty(received);
        if (senderReturns)
            Office.Start();
        Pass(900);
        Assert.Equal(senderReturns ? [1, 2] : [2], received);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(-5)]
    [InlineData(24 * 30)]
    public void Wrong_clock_does_not_expire_a_message_of_a_present_sender(int hours)
    {
        Edge.ClockOffset = TimeSpan.FromHours(hours);
        Restart(Edge);
        List<int> received = Serve(Edge);
        Pass(20);
        AwaitReceipt(Enqueue(1, seconds: 60, to: Edge.Id));
        Assert.Equal([1], received);
    }

    [Fact]
    public void Sender_that_returns_after_the_expiry_learns_each_outcome_from_a_custodian()
    {
        EnqueuedMessage handled = Enqueue(1, seconds: 30), late = Enqueue(2, "late", seconds: 30);
        Pass(2);
        Office.Crash();
        Serve(Edge);
        Pass(60);
        List<int> received = Serve(Edge, "late");
        Pass(40);
        Edge.Crash();
        Office.Start();
        AwaitReceipt(handled);
        Fails(MeshErrors.Expired, () => AwaitReceipt(late));
        Assert.Empty(received);
        Assert.Equal(0, Carrier.State!.Disk.QueueRows);
    }

    [Fact]
    public void Late_receipt_corrects_an_expired_message()
    {
        EnqueuedMessage sent = Enqueue(1, seconds: 30);
        Pass(1);
        Office.Crash();
        Carrier.Crash();
        Serve(Edge);
        Pass(60);
        Edge.Crash();
        Office.Start();
        Fails(MeshErrors.Expired, () => AwaitReceipt(sent));
        Edge.Start();
        Pass(30);
        AwaitReceipt(sent);
        Assert.Equal((1, 0), UsageOf(Office).Outgoing.Select(depth => (depth.Handled, depth.Expired)).Single());
    }

    [Fact]
    public void Absent_addressee_is_limited_to_its_quota_and_the_error_names_it()
    {
        List<TopicMessage<string>> received = Subscribe<string>(Carrier, "work");
        Edge.Crash();
        MeshException full = Fails(MeshErrors.StoreFull, () => Array.ForEach(new int[20], _ => Enqueue(Large)));
        Assert.Matches(@"wait for edge \(.*share of 262144 \(storage.queue-bytes\)", full.Message);
        AwaitReceipt(Enqueue(Large, to: Carrier.Id));
        World.Run(() => Office.Mesh.Storage.StoreAsync("large", Large + Large));
        Assert.Single(received);
        Pass(2);
        Assert.Contains("close to their quota", MeshProbe.QueueOf(Office.Mesh)!.Snapshot.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Expired_messages_make_way_in_the_quota_and_a_purge_frees_all_storage()
    {
        Edge.Crash();
        for (var i = 0; i < 100; i++)
        {
            Enqueue(Large, seconds: 3);
            Pass(1);
        }

        Pass(5);
        Assert.Equal((0, 0, 100), UsageOf(Office).Outgoing.Select(depth => (depth.Waiting, depth.Bytes, depth.Expired)).Single());
        Assert.Equal(0, Carrier.State!.Disk.QueueRows);
        Assert.Equal(100 - UsageOf(Office).Outgoing[0].Evicted, World.Run(() => Office.Mesh.Queue.PurgeFailedAsync()));
        Office.ClockOffset = TimeSpan.FromDays(7.1);
        Restart(Office);
        Pass(3605);      // until the clock is confirmed
        Assert.Equal(0, Office.State!.Disk.QueueRows);
    }

    [Fact]
    public void Full_addressee_accepts_the_remaining_messages_in_order_as_it_drains()
    {
        TestPeer other = AddWithDisk("other");
        Pass(10);
        List<TopicMessage<string>> received = [];
        Task busy = Delay(70);
        Edge.Mesh.Handle<string, int>("work", async (_, message, _) =>
        {
            await busy;
            received.Add(message);
            return 0;
        });
        foreach (TestPeer sender in (TestPeer[])[other, Carrier, Office])
        {
            for (var i = 0; i < 6; i++)
                World.Run(() => sender.Mesh.EnqueueAsync(Edge.Id, "work", i % 2 == 0 ? $"{i}{Large}" : $"{i}", TimeSpan.FromHours(1)));
            for (var i = 6; i < 9; i++)
                World.Run(() => sender.Mesh.EnqueueAsync(Edge.Id, "work", $"{i}{Large}", TimeSpan.FromHours(1)));
        }

        Pass(60);
        Assert.InRange(UsageOf(Edge).Incoming.Sum(depth => depth.Waiting), 9, 26);
        Pass(60);
        Assert.Equal(
            Enumerable.Repeat("012345678", 3), received.GroupBy(one => one.From).Select(all => string.Concat(all.Select(one => one.Value[0]))));
    }

    [Fact]
    public void Slow_and_full_disks_neither_reorder_nor_repeat_messages()
    {
        Enqueue(0, "unserved");
        Pass(1);
        Office.State!.Disk.Latency = Edge.State!.Disk.Latency = TimeSpan.FromMilliseconds(20);
        Office.State.Disk.IsFull = Edge.State.Disk.IsFull = true;
        List<int> received = Serve(Edge);
        Fails(MeshErrors.StoreFull, () => Enqueue(-1));
        Office.State.Disk.IsFull = false;
        EnqueuedMessage[] sent = World.Run(
            () => Task.WhenAll(Enumerable.Range(0, 20).Select(i => Office.Mesh.EnqueueAsync(Edge.Id, "work", i, TimeSpan.FromHours(1)))));
        AwaitReceipt(sent[^1]);
        Assert.Equal(Enumerable.Range(0, 20), received);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Setting_a_clock_forward_loses_no_stored_message(bool isSenderPresent)
    {
        TestPeer holder = isSenderPresent ? Edge : Carrier;
        holder.ClockOffset = TimeSpan.Zero;
        Restart(holder);
        Pass(20);
        if (!isSenderPresent)
            Edge.Leave();
        Enqueue(1);
        Enqueue(2);
        AwaitCopies(1);
        if (!isSenderPresent)
            Office.Crash();
        holder.ClockOffset = TimeSpan.FromHours(10);
        Pass(300);
        if (!isSenderPresent)
            Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([1, 2], received);
    }

    [Theory, InlineData(30 * 24), InlineData(24)]
    public void Start_with_a_clock_that_is_ahead_evicts_no_message(int hoursAhead)
    {
        Edge.Crash();
        List<EnqueuedMessage> sent = [];
        Fails(MeshErrors.StoreFull, () => Array.ForEach(new int[20], _ => sent.Add(Enqueue(Large, seconds: 86_400 + 120))));
        Office.ClockOffset = TimeSpan.FromHours(hoursAhead);
        Restart(Office);
        Pass(300);
        if (hoursAhead > 24)
            Restart(Office);

        Fails(MeshErrors.StoreFull, () => Enqueue(Large));
        Assert.All(sent, message => Assert.True(Describe(message) is { State: QueueState.Expired, HasContent: true }));

        // Their lifetime has passed once more, so they have expired by any clock.
        Office.ClockOffset += TimeSpan.FromDays(2);
        Restart(Office);
        Enqueue(Large);
        Assert.Equal(1, UsageOf(Office).Outgoing[0].Evicted);
    }

    [Fact]
    public void Sender_that_was_off_for_two_years_has_dead_letters()
    {
        EnqueuedMessage[] sent;
        using (World.Disconnect(Office))
        {
            sent = [Enqueue(1), Enqueue(2, to: To.Any)];
            Office.ClockOffset = TimeSpan.FromDays(365 * 2);
            Restart(Office);
            Pass(300);
            Office.ClockOffset = TimeSpan.Zero;
        }

        Assert.Contains("check the clock", Fails(MeshErrors.Dead, () => AwaitReceipt(sent[0])).Message, StringComparison.Ordinal);
        List<int> received = Serve(Edge);
        Array.ForEach(sent, message => World.Run(() => Office.Mesh.Queue.RetryAsync(message.MessageId)));
        Pass(300);
        Assert.Equal([1, 2], received.Order());
    }

    [Fact]
    public void Message_that_a_full_disk_refuses_is_transferred_once()
    {
        string value = new('x', 100_000);
        List<string> received = [];
        World.Run(() => Task.FromResult(Edge.Mesh.Handle<string, bool>("work", (text, _) =>
        {
            received.Add(text);
            return Task.FromResult(true);
        })));
        Carrier.Leave();
        Edge.IsDiskFull = true;
        long before = World.Links.Counters.BytesDelivered;
        Enqueue(value, seconds: 86_400);
        Pass(3600);
        Assert.Empty(received);
        Assert.InRange(World.Links.Counters.BytesDelivered - before, value.Length, 2 * value.Length);

        Edge.IsDiskFull = false;
        Pass(3600);
        Assert.Equal([value], received);
    }

    [Fact]
    public void Message_that_a_full_disk_refuses_lets_other_topics_pass()
    {
        List<TopicMessage<string>> images = Subscribe<string>(Edge, "image");
        List<int> commands = Serve(Edge);
        Edge.IsDiskFull = true;
        Enqueue(new string('x', 100_000), "image");
        Enqueue("y", "image");
        Enqueue(1);
        Pass(180);
        Enqueue(2);
        Pass(10);
        Assert.Equal([1, 2], commands);
        Assert.Empty(images);

        Edge.IsDiskFull = false;
        Pass(720);

        Assert.Equal([100_000, 1], images.Select(image => image.Value.Length));
    }

    [Fact]
    public void Message_that_is_larger_than_the_room_of_an_inbox_that_cannot_drain_blocks_nothing()
    {
        for (var i = 0; i < 3; i++)
            World.Run(() => Carrier.Mesh.EnqueueAsync(Edge.Id, "unserved", Large, TimeSpan.FromHours(1)));
        List<TopicMessage<string>> received = Subscribe<string>(Edge, "work");
        Pass(5);

        Enqueue(new string('x', 220_000));
        Pass(30);

        Assert.Single(received);
    }

    [Fact]
    public void Start_with_another_key_keeps_the_inbox()
    {
        Enqueue(1);
        Pass(5);
        Carrier.Crash();
        NetworkName network = Edge.Mesh.OriginalNetworkName;
        Carrier.State!.Disk.WriteQueue(network, [.. Edge.State!.Disk.ReadQueue(network)], true);

        Carrier.Start();
        Pass(5);

        Assert.Equal(1, Carrier.State.Disk.QueueRows);
    }

    [Fact]
    public void Message_that_a_fast_clock_considers_expired_blocks_no_other_message()
    {
        Edge.Leave();
        Enqueue(1);
        Enqueue(2, seconds: 86_400);
        AwaitCopies(1);
        Office.Crash();
        Edge.ClockOffset = TimeSpan.FromHours(2);
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([2], received);
    }

    [Fact]
    public void Unblocked_sender_sends_its_dropped_messages_again_in_order()
    {
        Enqueue(1);
        Pass(1);
        World.Run(() => Edge.Mesh.Storage.BlockOwnerAsync(Office.Id));
        Pass(1000);
        World.Run(() => Edge.Mesh.Storage.UnblockOwnerAsync(Office.Id));
        List<int> received = Serve(Edge);
        Assert.InRange(SecondsOf(() => AwaitReceipt(Enqueue(2))), 0, 5);
        Assert.Equal([1, 2], received);
    }

    [Fact]
    public void Blocking_a_sender_drops_its_messages()
    {
        Edge.Crash();
        Enqueue(1);
        AwaitCopies(1);
        World.Run(() => Carrier.Mesh.Storage.BlockOwnerAsync(Office.Id));
        Enqueue(2);
        Pass(30);
        Assert.Equal(0, Bodies(Carrier));
    }
}
