using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class SubscriptionGroupTests : MessagingSpec
{
    private static readonly ReceiveOptions Workers = new() { Group = "workers" };

    private readonly TestPeer _publisher, _first, _second;

    public SubscriptionGroupTests() : base("akka.loglevel = WARNING") =>
        (_publisher, _first, _second) = (Add("publisher"), Add("worker-1"), Add("worker-2"));

    [Fact]
    public void Each_message_reaches_one_member_of_each_group_and_every_other_subscription()
    {
        List<TopicMessage<int>>[] workers =
            [Subscribe<int>(_first, "jobs.*", Workers), Subscribe<int>(_second, "jobs.new", Workers), Subscribe<int>(_publisher, "jobs.>", Workers)];
        List<TopicMessage<int>> audit = Subscribe<int>(_first, "jobs.*", new() { Group = "audit" }), plain = Subscribe<int>(_first, "jobs.*");
        Pass(5);

        for (var i = 0; i < 90; i++, Pass(0.1))
            Publish(_publisher, "jobs.new", i);
        Pass(2);

        AssertEachOnce(90, workers);
        Assert.All(workers, worker => Assert.InRange(worker.Count, 20, 40));
        Assert.All([audit, plain], received => Assert.Equal(Enumerable.Range(0, 90), received.Select(message => message.Value)));
    }

    [Fact]
    public void Slow_member_gets_fewer_messages()
    {
        List<TopicMessage<int>> slow = Subscribe<int>(_first, "jobs", Workers, secondsEach: 2), fast = Subscribe<int>(_second, "jobs", Workers);
        Pass(5);

        for (var i = 0; i < 100; i++, Pass(0.1))
            Publish(_publisher, "jobs", i);
        Pass(5);

        AssertEachOnce(100, slow, fast);
        Assert.InRange(slow.Count, 3, 8);
    }

    [Fact]
    public void Member_that_leaves_returns_its_unread_messages_to_the_group()
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, secondsEach: 1);
        Pass(5);
        Publish(_publisher, "jobs", Enumerable.Range(0, 400));
        Pass(3);

        _first.Leave();
        Pass(20);
        List<TopicMessage<int>> second = Subscribe<int>(_second, "jobs", Workers);
        Pass(5);

        Assert.Equal(Enumerable.Range(0, 400), first.Concat(second).Select(message => message.Value));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Member_whose_loop_ends_gets_the_unread_messages_in_its_next_loop(bool isCancelled, bool hasDeadMember)
    {
        List<int> read = [];
        using CancellationTokenSource stop = new();
        if (hasDeadMember)
            Subscribe<int>(_second, "jobs", Workers);
        _ = World.Begin(async () =>
        {
            await foreach (TopicMessage<int> job in _first.Mesh.SubscribeAsync<int>("jobs", Workers, stop.Token))
            {
                read.Add(job.Value);
                await Delay(read.Count < 10 ? 0.1 : 3);
                if (read.Count == 10 && !isCancelled)
                    return;
            }
        });
        Pass(5);
        _second.Crash();
        Pass(60);
        Publish(_publisher, "jobs", Enumerable.Range(0, 100));
        Pass(2);

        if (isCancelled)
            stop.Cancel();
        Pass(3);
        List<TopicMessage<int>> next = Subscribe<int>(_first, "jobs", Workers);
        Pass(5);

        Assert.Equal(Enumerable.Range(0, 100), read.Concat(next.Select(message => message.Value)));
    }

    [Fact]
    public void Group_that_keeps_reading_loses_nothing_however_long_it_takes()
    {
        ReceiveOptions one = Workers with { Capacity = 1 };
        List<TopicMessage<int>> slow = Subscribe<int>(_first, "jobs", one, secondsEach: 60), fast = Subscribe<int>(_second, "jobs", one, 2);
        Pass(5);

        Publish(_publisher, "jobs", Enumerable.Range(0, 300));
        Pass(720);

        AssertEachOnce(300, slow, fast);
        Assert.InRange(slow.Count, 9, 13);
    }

    [Fact]
    public void Member_that_disconnects_for_a_while_learns_what_it_has_missed()
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers);
        Pass(5);
        for (var i = 0; i < 20; i++, Pass(10))
        {
            Publish(_publisher, "jobs", i);
            Pass(1);
            if (i is 3 or 12)
                World.Run(() => i == 3 ? _first.Mesh.DisconnectAsync() : _first.Mesh.ConnectAsync());
        }

        Assert.Equal(20, first.Sum(message => 1 + message.Missed));
        Assert.InRange(first.Count, 11, 19);
    }

    [Fact]
    public void New_publisher_spreads_its_first_messages()
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, 0.05), second = Subscribe<int>(_second, "jobs", Workers, 0.05);
        Pass(5);

        Publish(Add("newcomer"), "jobs", Enumerable.Range(0, 100));
        Pass(10);

        AssertEachOnce(100, first, second);
        Assert.InRange(first.Count, 30, 70);
    }

    [Fact]
    public void Publisher_that_leaves_flushes_its_backlog_to_a_slow_group()
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, secondsEach: 0.1);
        Pass(5);
        Publish(_publisher, "jobs", Enumerable.Range(0, 1000));

        Assert.InRange(SecondsOf(_publisher.Leave), 0, 1);
        Pass(110);

        AssertEachOnce(1000, first);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Member_that_stops_reads_the_messages_whose_publisher_has_left(bool publisherRestarts)
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, secondsEach: 0.2);
        Pass(5);
        Publish(_publisher, "jobs", Enumerable.Range(0, 100));
        _publisher.Leave();
        if (publisherRestarts)
            _publisher.Start();
        Pass(5);

        _first.Leave();

        AssertEachOnce(100, first);
    }

    [Theory, InlineData("leaves"), InlineData("restarts"), InlineData("crashes")]
    public void Unread_messages_survive_a_rolling_restart_after_their_publisher_has_gone(string publisher)
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, secondsEach: 1000);
        Pass(5);
        int count = publisher == "crashes" ? 3 : 100;
        Publish(_publisher, "jobs", Enumerable.Range(0, count));
        if (publisher == "crashes")
        {
            Pass(2);
            _publisher.Crash();
        }
        else
        {
            _publisher.Leave();
        }

        if (publisher == "restarts")
            _publisher.Start();
        List<TopicMessage<int>> second = Subscribe<int>(_second, "jobs", Workers, secondsEach: 1000), plain = Subscribe<int>(_second, "jobs");
        Pass(60);

        Assert.InRange(SecondsOf(_first.Leave), 0, 10);      // without the 20 s for its own reader
        _first.Start();
        List<TopicMessage<int>> third = Subscribe<int>(_first, "jobs", Workers);
        Pass(5);
        _second.Leave();
        Pass(5);

        AssertEachOnce(count, first, second, third);
        Assert.All(second.Concat(third), message => Assert.Equal((first[0].From, "publisher"), (message.From, message.FromName)));
        Assert.Empty(plain);
    }

    [Theory, InlineData(false, false), InlineData(true, false), InlineData(true, true)]
    public void Loop_that_is_cancelled_at_a_stop_passes_on_the_messages_of_a_publisher_that_has_gone(bool isLeaf, bool hasCrashed)
    {
        Add("server", mesh => mesh.NodeType = NodeType.Server);
        TestPeer worker = isLeaf ? Add("leaf", mesh => mesh.NodeType = NodeType.Leaf) : _first;
        IAsyncEnumerator<TopicMessage<string>> loop = worker.Mesh.SubscribeAsync<string>("jobs", Workers).GetAsyncEnumerator();
        Pass(15);
        CallOptions options = new() { Headers = new Dictionary<string, string> { ["Tenant"] = "north" } };
        World.Run(() => _publisher.Mesh.PublishAsync("jobs", "job", options));
        Pass(hasCrashed ? 3 : 0);
        if (hasCrashed)
            _publisher.Crash();
        else
            _publisher.Leave();
        List<TopicMessage<string>> second = Subscribe<string>(_second, "jobs", Workers);
        Pass(hasCrashed ? 45 : 5);

        World.Run(() => loop.DisposeAsync().AsTask());
        worker.Leave();
        Pass(5);

        Assert.Equal("north", Assert.Single(second).Headers["Tenant"]);
    }

    [Theory, InlineData("disconnect"), InlineData("outage")]
    public void Unread_messages_are_passed_on_at_a_disconnect_and_through_a_short_outage_of_their_taker(string trouble)
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, secondsEach: 1000);
        Pass(5);
        Publish(_publisher, "jobs", Enumerable.Range(0, 100));
        _publisher.Leave();
        List<TopicMessage<int>> second = Subscribe<int>(_second, "jobs", Workers);
        Pass(15);

        if (trouble == "disconnect")
            World.Run(() => _first.Mesh.DisconnectAsync());
        else
            _ = World.Begin(CutOffAsync);
        _first.Leave();
        Pass(30);

        AssertEachOnce(100, first, second);

        async Task CutOffAsync()
        {
            using (World.Disconnect(_second))
                await Delay(4);
        }
    }

    [Fact]
    public void Proof_is_accepted_once_and_only_for_its_own_message()
    {
        _ = _first.Mesh.SubscribeAsync<int>("jobs", Workers).GetAsyncEnumerator();
        Pass(5);
        Publish(_publisher, "jobs", 1);
        Pass(2);
        long missed = 0;
        UnreadMessage unread = ((Subscription)((PeerPigeonMesh)_first.Mesh).View.Endpoints.Current.Endpoints[0]).TryTake(ref missed)!.Unread!;
        SessionMessage.GroupMessage message = new(1, unread.Group, 0, TimeSpan.Zero, unread.Payload) { Proof = unread.Proof };
        GroupProofs proofs = unread.Network.Proofs;

        Assert.Null(proofs.TryAccept(message with { Group = "others" }));
        Assert.Null(proofs.TryAccept(message with { Payload = unread.Payload with { Bytes = "2"u8.ToArray() } }));
        Assert.Null(proofs.TryAccept(message with { Payload = unread.Payload.With(MessageHeaders.None.Add("a", "b")) }));
        Assert.Null(proofs.TryAccept(message with { Proof = message.Proof[..^1] }));
        Assert.Equal("publisher", proofs.TryAccept(message)?.Publisher.Name);
        Assert.Null(proofs.TryAccept(message));
    }

    [Fact]
    public void Hung_reader_delays_the_stop_of_its_member_only_for_a_limited_time()
    {
        Subscribe<int>(_first, "jobs", Workers, secondsEach: 1000);
        Pass(5);
        Publish(_publisher, "jobs", 1, 2);
        _publisher.Leave();
        Pass(5);

        Assert.InRange(SecondsOf(_first.Leave), 20, 25);
    }

    [Theory, InlineData("leaves"), InlineData("restarts"), InlineData("crashes unnoticed"), InlineData("stays")]
    public void Member_that_stops_counts_and_logs_the_messages_that_no_publisher_takes_back(string publisher)
    {
        Listener log = new();
        World.System.EventStream.Subscribe(log, typeof(Warning));
        Subscribe<int>(_first, "jobs", Workers, secondsEach: 1000);
        Pass(5);
        Publish(_publisher, "jobs", 1, 2, 3);
        Pass(1);
        MessagingCounters counters = ((PeerPigeonMesh)_first.Mesh).View.Endpoints.Context!.Mesh.Counters.Messaging;
        if (publisher is "leaves" or "restarts")
            _publisher.Leave();
        if (publisher == "restarts")
            _publisher.Start();
        Pass(5);
        if (publisher == "crashes unnoticed")
            _publisher.Crash(isNoticed: false);

        _first.Leave();

        Assert.Equal(publisher == "stays" ? 0 : 2, counters[MessagingEvent.Dropped]);
        Assert.Equal(publisher != "stays", log.Messages.Any(line => $"{line}".Contains("2 unread", StringComparison.Ordinal)));
    }

    [Fact]
    public void Messages_that_a_crashed_member_held_are_reported_to_the_group()
    {
        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers, secondsEach: 100), second = Subscribe<int>(_second, "jobs", Workers);
        Pass(5);
        Publish(_publisher, "jobs", Enumerable.Range(0, 20));
        Pass(1);

        _first.Crash();
        Pass(60);
        Publish(_publisher, "jobs", 20);
        Pass(1);

        Assert.Equal(21, first.Count + second.Count + second[^1].Missed);
        Assert.True(second[^1].Missed > 0);
    }

    [Fact]
    public void Slow_group_paces_the_publisher_and_a_stuck_one_does_not()
    {
        List<TopicMessage<string>> slow = Subscribe<string>(_first, "slow", Workers, secondsEach: 0.2);
        Subscribe<string>(_second, "stuck", Workers, secondsEach: 1000);
        Pass(5);
        IEnumerable<string> values = Enumerable.Repeat(new string('x', 100_000), 60);

        Assert.InRange(SecondsOf(() => Publish(_publisher, "slow", values)), 8, 12);
        Assert.InRange(SecondsOf(() => Publish(_publisher, "stuck", values)), 0, 8);
        Assert.Equal(60, slow.Count);
    }

    [Fact]
    public void Member_whose_announced_patterns_are_too_wide_causes_no_loss_for_the_others()
    {
        for (var i = 0; i < 100; i++)
            Subscribe<int>(_first, $"jobs.region-{i}", Workers);
        List<TopicMessage<int>> second = Subscribe<int>(_second, "jobs.other", Workers);
        Pass(5);

        Publish(_publisher, "jobs.other", Enumerable.Range(0, 20));
        Pass(2);

        AssertEachOnce(20, second);
    }

    [Fact]
    public void New_group_gets_later_messages_once_and_no_earlier_ones()
    {
        Pass(5);
        Publish(_publisher, "jobs", -1);
        Pass(1);

        List<TopicMessage<int>> first = Subscribe<int>(_first, "jobs", Workers), second = Subscribe<int>(_second, "jobs", Workers);
        Publish(_publisher, "jobs", Enumerable.Range(0, 10));
        Pass(5);

        AssertEachOnce(10, first, second);
    }

    [Fact]
    public void Messages_published_before_the_group_is_known_are_counted_as_missed()
    {
        Pass(5);
        List<TopicMessage<string>> first = Subscribe<string>(_first, "jobs", Workers), second = Subscribe<string>(_second, "jobs", Workers);

        Publish(_publisher, "jobs", Enumerable.Repeat(new string('x', 50_000), 60));
        Pass(5);

        Assert.Equal(60, first.Concat(second).Sum(message => 1 + message.Missed));
        Assert.InRange(first.Count + second.Count, 1, 59);
    }

    [Fact]
    public void Invalid_group_name_and_groups_beyond_the_limit_are_refused()
    {
        Assert.Contains("'a b'", Assert.Throws<ArgumentException>(() => new ReceiveOptions { Group = "a b" }).Message);
        List<TopicMessage<int>>[] groups = [.. Enumerable.Range(0, 32).Select(i => Subscribe<int>(_first, "jobs", new() { Group = $"group-{i:D10}" }))];
        Pass(5);

        Fails(MeshErrors.TooLarge, () => _first.Mesh.SubscribeAsync<int>("jobs", Workers).GetAsyncEnumerator());
        Publish(_publisher, "jobs", 0);
        Pass(1);
        Assert.All(groups, group => Assert.Single(group));
    }

    private static void AssertEachOnce(int count, params List<TopicMessage<int>>[] members)
    {
        Assert.Equal(Enumerable.Range(0, count), members.SelectMany(member => member).Select(message => message.Value).Order());
        Assert.All(members.SelectMany(member => member), message => Assert.Equal(0, message.Missed));
    }
}
