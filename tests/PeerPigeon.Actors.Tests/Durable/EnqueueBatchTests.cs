using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class EnqueueBatchTests() : DurableSpec("peerpigeon.storage.queue-addressee-bytes = 1 MiB")
{
    private static readonly string Large = new('.', 200_000);

    [Fact]
    public void Messages_keep_their_order_and_their_own_addressee_topic_and_expiry()
    {
        List<int> atEdge = Serve(Edge);
        List<int> atCarrier = Serve(Carrier);
        List<int> jobs = Serve(Carrier, "jobs");
        MeshPubSub.Enqueue unhandled = Message(-3, "carrier") with { Topic = "other", ExpiresIn = TimeSpan.FromSeconds(5) };

        IReadOnlyList<EnqueuedMessage> sent =
            Send([Message(1), Message(-1, "carrier"), Message(2), Message(-2) with { To = To.Any, Topic = "jobs" }, unhandled, Message(3)]);
        Pass(60);

        Assert.Equal([1, 2, 3], atEdge);
        Assert.Equal([-1], atCarrier);
        Assert.Equal([-2], jobs);
        Assert.Equal([Edge.Id, Carrier.Id, Edge.Id, default, Carrier.Id, Edge.Id], sent.Select(message => message.To));
        Assert.Equal(QueueState.Expired, Describe(sent[4]).State);
        Assert.Empty(Send([]));
    }

    [Fact]
    public void Keys_act_as_in_single_calls()
    {
        EnqueuedMessage waiting = Enqueue(1, options: Key("waiting"));
        EnqueuedMessage expired = Enqueue(2, seconds: 10, options: Key("expired"));
        Pass(60);
        string[] keys = ["new", "waiting", "expired", "new", "expired", "last"];

        IReadOnlyList<EnqueuedMessage> sent = Send(keys.Select((key, i) => Message(10 + i) with { Options = Key(key) }));
        Restart(Office);
        List<int> received = Serve(Edge);
        AwaitReceipt(sent[^1]);

        Assert.Equal([false, true, false, true, true, false], sent.Select(message => message.IsDuplicate));
        Assert.Equal([waiting.MessageId, expired.MessageId, sent[0].MessageId, expired.MessageId], sent.Take(1..5).Select(one => one.MessageId));
        Assert.Equal([1, 10, 12, 15], received);
    }

    [Fact]
    public void Bad_message_is_named_and_nothing_is_enqueued()
    {
        MeshPubSub.Enqueue good = Message(1) with { Options = Key("good") };

        Refuses(MeshErrors.BadTopic, 1, [good, good with { Topic = "a..b" }, good]);
        Refuses(MeshErrors.UnknownPeer, 2, [good, good, Message(2, "nobody")]);
        Refuses(MeshErrors.TooLarge, 1000, Enumerable.Repeat(good, int.MaxValue));
        Refuses(MeshErrors.TooLarge, 41, Enumerable.Repeat(Message(Large), 50));
        foreach (MeshPubSub.Enqueue bad in (MeshPubSub.Enqueue[])[null!, good with { To = To.All }, good with { ExpiresIn = TimeSpan.Zero }])
            Assert.Contains("messages[1]", Assert.Throws<ArgumentException>(() => Send([good, bad])).Message, StringComparison.Ordinal);

        Assert.Equal(0, Bodies(Office));
        Assert.False(Send([good])[0].IsDuplicate);
    }

    [Fact]
    public void Quota_evicts_only_for_a_batch_that_fits()
    {
        EnqueuedMessage expired = Enqueue(Large, seconds: 10);
        Pass(60);

        Refuses(MeshErrors.StoreFull, 5, Enumerable.Repeat(Message(Large), 7));
        Assert.True(Describe(expired).HasContent);

        Send(Enumerable.Repeat(Message(Large), 5));
        Assert.False(Describe(expired).HasContent);
    }

    [Fact]
    public void Quota_does_not_evict_a_message_that_the_batch_revives()
    {
        Enqueue(Large, seconds: 10, options: Key("revived"));
        EnqueuedMessage other = Enqueue(Large, seconds: 10);
        Pass(60);
        MeshPubSub.Enqueue[] batch = [Message(Large) with { Options = Key("revived") }, .. Enumerable.Repeat(Message(Large), 5)];

        Refuses(MeshErrors.StoreFull, 5, batch);
        Send(batch[..5]);

        Assert.False(Describe(other).HasContent);
        Assert.Equal(1, UsageOf(Office).Outgoing[0].Evicted);
    }

    [Fact]
    public void Revival_at_the_end_of_a_batch_counts_against_the_quota()
    {
        Enqueue(Large, seconds: 10, options: Key("revived"));
        Pass(60);

        Refuses(MeshErrors.StoreFull, 5, [.. Enumerable.Repeat(Message(Large), 5), Message(Large[1000..]) with { Options = Key("revived") }]);
    }

    [Fact]
    public void Full_disk_refuses_new_messages_revivals_and_their_concurrent_repetitions()
    {
        EnqueuedMessage expired = Enqueue(0, seconds: 10, options: Key("2"));
        Pass(60);
        MeshPubSub.Enqueue[] batch = [.. Enumerable.Range(1, 3).Select(i => Message(i) with { Options = Key($"{i}") })];
        Office.State!.Disk.Latency = TimeSpan.FromSeconds(1);
        Office.IsDiskFull = true;

        Task[] calls = World.Run(() => Task.FromResult<Task[]>([Office.Mesh.EnqueueBatchAsync(batch), Office.Mesh.EnqueueBatchAsync([batch[1]])]));
        Assert.All(calls, call => Assert.Null(Fails(MeshErrors.StoreFull, () => World.Run(() => call)).BatchIndex));
        Office.IsDiskFull = false;
        List<int> received = Serve(Edge);
        Pass(30);
        Assert.Empty(received);
        Assert.Equal(QueueState.Expired, Describe(expired).State);

        AwaitReceipt(Send(batch)[^1]);
        Assert.Equal([1, 2, 3], received);
    }

    [Theory]
    [InlineData(0.25, 0)]
    [InlineData(0.75, 30)]
    public void Crash_keeps_all_or_nothing_of_a_batch_that_exceeds_an_ordinary_commit(double seconds, int expected)
    {
        Office.State!.Disk.Latency = TimeSpan.FromSeconds(1);
        IEnumerable<MeshPubSub.Enqueue> batch = Enumerable.Range(0, 30).Select(i => Message(Large) with { To = To.Tag("queue", $"{i}") });

        World.Run(() => Task.FromResult<object>(Office.Mesh.EnqueueBatchAsync(batch)));
        Pass(seconds);
        Restart(Office);

        Assert.Equal(expected, UsageOf(Office).Outgoing.Sum(queue => queue.Waiting));
    }

    [Fact]
    public void Leaf_looks_up_each_absent_addressee()
    {
        TestPeer[] absent = [AddLeaf("door"), AddLeaf("scale")];
        Pass(30);
        Array.ForEach(absent, peer => peer.Leave());
        TestPeer till = AddLeaf("till");
        Pass(30);

        IReadOnlyList<EnqueuedMessage> sent = World.Run(() => till.Mesh.EnqueueBatchAsync([Message(1, "door"), Message(2, "scale")]));

        Assert.Equal(absent.Select(peer => peer.Id), sent.Select(message => message.To));

        TestPeer AddLeaf(string name) => AddWithDisk(name, mesh => mesh.NodeType = NodeType.Leaf);
    }

    private static CallOptions Key(string key) => new() { DeduplicationKey = key };

    private static MeshPubSub.Enqueue Message(object value, string to = "edge") => new(To.Name(to), "work", value, TimeSpan.FromHours(1));

    private IReadOnlyList<EnqueuedMessage> Send(IEnumerable<MeshPubSub.Enqueue> messages) => World.Run(() => Office.Mesh.EnqueueBatchAsync(messages));

    private void Refuses(string code, int index, IEnumerable<MeshPubSub.Enqueue> messages)
    {
        MeshException error = Fails(code, () => Send(messages));
        Assert.Equal(index, error.BatchIndex);
        Assert.Contains($"messages[{index}]", error.Message, StringComparison.Ordinal);
    }
}
