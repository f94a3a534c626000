using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class DurableFailureTests : DurableSpec
{
    private readonly List<int> _attempts = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Poison_message_holds_back_other_topics_only_in_strict_order(bool isStrict)
    {
        Receive(_ => throw new FormatException("bad image"));
        List<int> reboots = Serve(Edge, "reboot");
        EnqueuedMessage poison = Enqueue(1, options: new() { StrictOrder = isStrict }), behind = Enqueue(2);
        Enqueue(3, "reboot");
        Pass(100);
        Assert.Equal(isStrict ? [] : [3], reboots);
        Assert.Equal(Enumerable.Range(1, 7), _attempts);
        Assert.Equal((7, 0, "System.FormatException: bad image"), (Describe(poison).Attempts, Describe(behind).Attempts, Describe(poison).Reason));
        Array.ForEach([poison, behind], one => World.Run(() => Office.Mesh.Queue.CancelAsync(one.MessageId)));
        Pass(5);
        Assert.Equal([3], reboots);
    }

    [Fact]
    public void Receiver_can_reject_a_message_or_ask_for_a_later_retry()
    {
        Receive(message =>
        {
            if (message.Value == 1)
                message.Reject("no such\norder");
            else if (message.Attempt == 1)
                message.RetryAfter(TimeSpan.FromSeconds(45));
        });
        EnqueuedMessage rejected = Enqueue(1), retried = Enqueue(2);
        Assert.EndsWith(@"no such\u000aorder", Fails(MeshErrors.Rejected, () => AwaitReceipt(rejected)).Message, StringComparison.Ordinal);
        Assert.InRange(SecondsOf(() => AwaitReceipt(retried)), 44, 46);
        Assert.Equal((QueueState.Rejected, 2), (Describe(rejected).State, Describe(retried).Attempts));
        Fails(MeshErrors.HandlerFailed, () => World.Run(() => Office.Mesh.AskAsync<int>(Edge.Id, "work", 1)));
    }

    [Fact]
    public void Subscription_can_reject_a_message()
    {
        _ = World.Begin(async () =>
        {
            await foreach (TopicMessage<int> message in Edge.Mesh.SubscribeAsync<int>("work", AcceptingDurable))
                message.Reject("no");
        });
        Fails(MeshErrors.Rejected, () => AwaitReceipt(Enqueue(1)));
    }

    [Theory]
    [InlineData(2, null)]
    [InlineData(5, 2)]
    public void Attempt_limit_makes_a_dead_letter_that_can_be_retried_or_purged(int ofSender, int? ofReceiver)
    {
        var isBroken = true;
        Receive(_ => ObjectDisposedException.ThrowIf(isBroken, this), new() { MaxAttempts = ofReceiver });
        EnqueuedMessage first = Enqueue(1, seconds: 60, options: new() { MaxAttempts = ofSender });
        EnqueuedMessage second = Enqueue(2, options: new() { MaxAttempts = ofSender });
        Fails(MeshErrors.Dead, () => AwaitReceipt(second));
        Pass(120);
        Restart(Office);
        Assert.Equal([2, 2], World.Run(() => Office.Mesh.Queue.ListAsync(new() { State = QueueState.Dead })).Select(one => one.Attempts));
        Assert.Contains("2 durable messages are dead letters", MeshProbe.QueueOf(Office.Mesh)!.Snapshot.Warning, StringComparison.Ordinal);
        isBroken = false;
        World.Run(() => Office.Mesh.Queue.RetryAsync(first.MessageId));
        AwaitReceipt(first);
        Fails(MeshErrors.Conflict, () => World.Run(() => Office.Mesh.Queue.RetryAsync(first.MessageId)));
        Assert.Equal(1, World.Run(() => Office.Mesh.Queue.PurgeAllAsync(To.Name("edge"))));
        Fails(MeshErrors.Dead, () => AwaitReceipt(second));
        Assert.Equal([1, 2, 1, 2, 1], _attempts);
        Pass(5);
        Assert.Equal(0, World.Peers.Sum(Bodies));
    }

    [Fact]
    public void Message_that_crashes_its_receiver_reaches_the_attempt_limit()
    {
        EnqueuedMessage sent = Enqueue(1, options: new() { MaxAttempts = 2 });
        var runs = 0;
        for (var i = 0; i < 3; i++)
        {
            List<int> received = Serve(Edge, seconds: 1000);
            Pass(40);
            runs += received.Count;
            Restart(Edge);
        }

        Fails(MeshErrors.Dead, () => AwaitReceipt(sent));
        Assert.Equal(2, runs);
    }

    [Fact]
    public void Receipt_corrects_a_cancellation_that_came_too_late()
    {
        ServeIgnoringToken(Edge, seconds: 10);
        EnqueuedMessage sent = Enqueue(1);
        Pass(2);
        Assert.Equal(QueueState.Cancelled, World.Run(() => Office.Mesh.Queue.CancelAsync(sent.MessageId)));
        Pass(15);
        Assert.Equal(QueueState.Handled, World.Run(() => Office.Mesh.Queue.CancelAsync(sent.MessageId)));
    }

    [Fact]
    public void Deduplication_key_outlives_a_crash_and_the_history()
    {
        List<int> received = Serve(Edge);
        CallOptions keyed = new() { DeduplicationKey = "order-17" };
        EnqueuedMessage first = Enqueue(-1, options: keyed);
        Restart(Office);
        Assert.Equal(first with { IsDuplicate = true }, Enqueue(-2, options: keyed));
        AwaitReceipt(World.Run(
            () => Task.WhenAll(Enumerable.Range(0, 1100).Select(i => Office.Mesh.EnqueueAsync(Edge.Id, "work", i, TimeSpan.FromHours(1)))))[^1]);
        Restart(Office);
        Assert.True(Enqueue(-3, options: keyed).IsDuplicate);
        Assert.False(Enqueue(-4, to: Carrier.Id, options: keyed).IsDuplicate);
        Assert.Equal([-1], received.Where(value => value < 0));
        Office.ClockOffset = TimeSpan.FromHours(25);
        Restart(Office);
        Pass(5);
        Assert.False(Enqueue(-5, options: keyed).IsDuplicate);
        AwaitReceipt(first);
    }

    [Fact]
    public void Queue_is_listed_in_pages_and_counted_by_addressee()
    {
        Edge.Leave();
        EnqueuedMessage[] sent = [Enqueue(1), Enqueue(2, to: Carrier.Id), Enqueue(3), Enqueue(4, to: To.Tag("role", "printer"))];
        Pass(60);
        Assert.Equal([sent[0].MessageId, sent[2].MessageId], List(new() { To = To.Name("edge") }));
        Assert.Equal([sent[1].MessageId, sent[2].MessageId], List(new() { After = sent[0].MessageId, Limit = 2 }));
        Assert.Equal([sent[3].MessageId], List(new() { To = To.Tag("role", "printer") }));
        Assert.Empty(List(new() { After = sent[3].MessageId }));
        Assert.Equal(
            [("carrier", 1, 60), ("edge", 2, 60), ("role=printer", 1, 60)],
            UsageOf(Office).Outgoing.Select(depth => (depth.Member, depth.Waiting, (int)depth.OldestAge!.Value.TotalSeconds)).Order());
        Assert.Equal((1, 2), (UsageOf(Carrier).Incoming.Single().Waiting, UsageOf(Carrier).Custody.Single().Waiting));

        IEnumerable<string> List(QueueQuery query) => World.Run(() => Office.Mesh.Queue.ListAsync(query)).Select(one => one.MessageId);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void New_member_with_the_same_name_does_not_replace_an_absent_addressee(bool hasState)
    {
        Edge.Leave();
        TestPeer namesake = Add("edge", mesh => mesh.StatePath = hasState ? "namesake" : null);
        Pass(30);
        namesake.Leave();
        Restart(Office);
        Pass(30);
        Assert.Equal(Edge.Id, Enqueue(1, to: hasState ? Edge.Id : To.Name("edge")).To);
    }

    private void Receive(Action<TopicMessage<int>> act, ReceiveOptions? options = null) => Edge.Mesh.Handle<int, int>(
        "work",
        (_, message, _) =>
        {
            _attempts.Add(message.Attempt);
            act(message);
            return Task.FromResult(0);
        },
        options);
}
