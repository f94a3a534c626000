using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors.Tests;

/// <summary>Messages that were not handled keep their content.</summary>
[Trait("Tier", "Commit")]
public sealed class FailedMessageTests() : DurableSpec("peerpigeon.storage.queue-bytes = 1 MiB")
{
    private static readonly CallOptions Keyed = new() { DeduplicationKey = "sale-7", Headers = new Dictionary<string, string> { ["till"] = "3" } };

    private IMeshQueue Queue => Office.Mesh.Queue;

    [Fact]
    public void Unreadable_messages_can_be_read_and_retried_in_order_after_a_rollback()
    {
        IAsyncDisposable badVersion = Edge.Mesh.Handle<Guid, int>("work", (_, _) => Task.FromResult(0));
        EnqueuedMessage first = Enqueue(0, options: Keyed);
        EnqueueMany(1, 599);
        Pass(120);
        Restart(Office);
        World.Run(() => badVersion.DisposeAsync().AsTask());
        List<int> booked = Serve(Edge);
        Pass(5);

        QueuedContent content = World.Run(() => Queue.GetContentAsync(first.MessageId));
        Assert.Equal((0, "sale-7", "3"), (content.ValueAs<int>(), content.DeduplicationKey, Assert.Single(content.Headers).Value));
        Assert.Equal((QueueState.Rejected, true, 600), (Describe(first).State, Describe(first).HasContent, UsageOf(Office).Outgoing[0].Failed));
        Assert.Contains("600 durable messages", MeshProbe.QueueOf(Office.Mesh)!.Snapshot.Warning, StringComparison.Ordinal);
        Assert.Equal(0, World.Run(() => Queue.RetryAllAsync(new() { Topic = "other.>" })));
        Assert.Equal(600, World.Run(() => Queue.RetryAllAsync()));
        Pass(120);

        Assert.Equal(Enumerable.Range(0, 600), booked);
        Assert.Equal((0, null), (World.Peers.Sum(Bodies), MeshProbe.QueueOf(Office.Mesh)!.Snapshot.Warning));
        Fails(MeshErrors.NotFound, () => World.Run(() => Queue.GetContentAsync(first.MessageId)));
    }

    [Fact]
    public void Expired_message_is_kept_for_months_and_retried_with_a_new_lifetime()
    {
        EnqueuedMessage sent = Enqueue(1, seconds: 10);
        Fails(MeshErrors.Expired, () => AwaitReceipt(sent));
        Office.ClockOffset = TimeSpan.FromDays(100);
        Pass(2 * 3600);
        Office.ClockOffset = TimeSpan.Zero;

        Assert.Equal(0, World.Run(() => Queue.PurgeAllAsync()));
        World.Run(() => Queue.RetryAllAsync(expiresIn: TimeSpan.FromHours(1)));
        Pass(600);
        List<int> received = Serve(Edge);
        AwaitReceipt(sent);

        Assert.Equal([1], received);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Key_revives_an_expired_message_with_the_new_content(bool isWork)
    {
        To to = isWork ? To.Any : To.Name("edge");
        EnqueuedMessage first = Enqueue(1, seconds: 10, to: to, options: Keyed);
        Pass(60);

        EnqueuedMessage second = Enqueue(2, to: to, options: Keyed);
        Restart(Office);
        List<int> received = Serve(Edge);
        AwaitReceipt(first);

        Assert.Equal((first.MessageId, false, true), (second.MessageId, second.IsDuplicate, Enqueue(3, to: to, options: Keyed).IsDuplicate));
        Assert.Equal([2], received);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Full_disk_refuses_a_revival_and_keeps_the_former_content(bool isForAll)
    {
        To to = isForAll ? To.All : To.Name("edge");
        EnqueuedMessage sent = Enqueue(1, seconds: 10, to: to, options: Keyed);
        Pass(60);
        Office.IsDiskFull = true;
        Fails(MeshErrors.StoreFull, () => Enqueue(2, to: to, options: Keyed));
        Assert.Equal(1, World.Run(() => Queue.GetContentAsync(sent.MessageId)).ValueAs<int>());
        Office.IsDiskFull = false;
        Pass(30);
        Restart(Office);

        Assert.Equal((QueueState.Expired, 1), (Describe(sent).State, World.Run(() => Queue.GetContentAsync(sent.MessageId)).ValueAs<int>()));
    }

    [Fact]
    public void Purge_frees_the_key_of_a_message_to_all()
    {
        EnqueuedMessage sent = Enqueue(1, seconds: 10, to: To.All, options: Keyed);
        Pass(60);

        World.Run(() => Queue.PurgeAsync(sent.MessageId));

        Assert.False(Enqueue(2, to: To.All, options: Keyed).IsDuplicate);
    }

    [Fact]
    public void Key_of_a_dead_letter_is_a_duplicate()
    {
        Edge.Mesh.Handle<int, int>("work", (_, _) => throw new FormatException());
        EnqueuedMessage first = Enqueue(1, options: Keyed with { MaxAttempts = 1 });
        Fails(MeshErrors.Dead, () => AwaitReceipt(first));

        Assert.True(Enqueue(2, options: Keyed).IsDuplicate);
    }

    [Fact]
    public void Quota_evicts_the_oldest_expired_messages_but_no_unreadable_one()
    {
        Edge.Mesh.Handle<int, int>("sales", (_, _) => Task.FromResult(0));
        string large = new('.', 100_000);
        EnqueuedMessage unreadable = Enqueue(large, "sales");
        EnqueuedMessage[] expired = [.. Enumerable.Range(0, 4).Select(_ => Enqueue(large, seconds: 10))];
        Pass(60);

        Enqueue(large);
        Enqueue(large);

        Assert.Equal([false, true, true, true], expired.Select(message => Describe(message).HasContent));
        Assert.Equal((QueueState.Expired, 1), (Describe(expired[0]).State, UsageOf(Office).Outgoing[0].Evicted));
        Fails(MeshErrors.Conflict, () => World.Run(() => Queue.RetryAsync(expired[0].MessageId)));
        Fails(MeshErrors.StoreFull, () => Array.ForEach(expired, _ => Enqueue(large)));
        Assert.True(Describe(unreadable).HasContent);
        Assert.Equal(1, World.Run(() => Queue.PurgeFailedAsync(new() { State = QueueState.Rejected })));
        Enqueue(large);
    }

    [Fact]
    public void Quota_does_not_evict_messages_that_a_step_of_the_clock_has_expired()
    {
        string large = new('.', 100_000);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 6).Select(_ => Enqueue(large, seconds: 86_400))];
        Office.ClockOffset = TimeSpan.FromDays(30);
        Pass(2 * 3600);
        Assert.All(sent, message => Assert.Equal(QueueState.Expired, Describe(message).State));

        Fails(MeshErrors.StoreFull, () => Enqueue(large));

        Assert.All(sent, message => Assert.True(Describe(message).HasContent));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Message_without_expiry_waits_for_years(bool isWork)
    {
        Edge.Leave();
        EnqueuedMessage sent = World.Run(() => Office.Mesh.EnqueueAsync(isWork ? To.Any : To.Name("edge"), "work", 1, Timeout.InfiniteTimeSpan));
        Pass(60);
        foreach (TestKit.TestPeer peer in World.Peers)
            peer.ClockOffset = TimeSpan.FromDays(1000);
        Restart(Office);
        Pass(2 * 3600);
        Edge.Start();
        List<int> received = Serve(Edge);
        AwaitReceipt(sent);

        Assert.Equal((DateTimeOffset.MaxValue, 1), (sent.ExpiresAt, Assert.Single(received)));
    }

    [Fact]
    public void Damaged_copy_at_the_sender_does_not_release_the_good_one()
    {
        Edge.Leave();
        EnqueuedMessage sent = Enqueue(1);
        AwaitCopies(1);
        Office.Crash();
        Carrier.Leave();
        Core.QueueRow row = Office.State!.Disk.ReadQueue(Office.Mesh.OriginalNetworkName).Single(row => row.Body is not null);
        Office.State.Disk.WriteQueue(Office.Mesh.OriginalNetworkName, [row with { Body = [] }], mayUseReserve: true);
        Carrier.Start();
        Office.Start();
        Pass(30);
        Edge.Start();
        Assert.Contains("damaged", Fails(MeshErrors.BadContent, () => AwaitReceipt(sent)).Message, StringComparison.Ordinal);
        Pass(30);
        Restart(Edge);
        Pass(30);

        List<int> received = Serve(Edge);
        Pass(60);

        Assert.Equal((1, QueueState.Handled), (Assert.Single(received), Describe(sent).State));
    }

    // The outbox of Entity Framework enqueues its row again only for this reason.
    [Fact]
    public void Damaged_work_is_blamed_on_the_sender_and_not_on_a_worker()
    {
        EnqueuedMessage sent = World.Run(() => Office.Mesh.EnqueueAsync(To.Any, "work", 1, TimeSpan.FromDays(1)));
        Office.Crash();
        Core.QueueRow row = Office.State!.Disk.ReadQueue(Office.Mesh.OriginalNetworkName).Single(row => row.Body is not null);
        Office.State.Disk.WriteQueue(Office.Mesh.OriginalNetworkName, [row with { Body = [] }], mayUseReserve: true);
        Office.Start();
        Serve(Edge);
        Pass(30);

        Assert.Equal((QueueState.Rejected, DurableOutbox.OwnCopyDamaged), (Describe(sent).State, Describe(sent).Reason));
    }

    private void EnqueueMany(int first, int count) => World.Run(
        () => Task.WhenAll(Enumerable.Range(first, count).Select(i => Office.Mesh.EnqueueAsync(Edge.Id, "work", i, TimeSpan.FromHours(1)))));
}
