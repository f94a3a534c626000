using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Every message that a subscription does not get is counted, exactly and at the right place.</summary>
[Trait("Tier", "Commit")]
public sealed class TopicGapTests : MessagingSpec
{
    private readonly TestPeer _publisher, _subscriber;
    private int _published;

    public TopicGapTests() : base("akka.loglevel = OFF\npeerpigeon.messaging.backlog-bytes = 2 MiB") =>
        (_publisher, _subscriber, _) = (Add("publisher"), Add("subscriber"), Add("bystander"));

    [Theory]
    [InlineData("rows.*", 1)]
    [InlineData(">", 6000)]     // more topics than the publisher tracks separately
    public void Messages_published_before_the_subscription_is_known_count_as_missed_and_older_ones_do_not(string pattern, int topics)
    {
        Pass(5);
        PublishRows(50, topics);
        Pass(1);
        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, pattern);
        Pass(0.005);

        PublishRows(6000, topics, bytes: 200);
        Pass(10);

        AssertAccounted(received, first: 50);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Outage_that_outlasts_the_backlog_is_counted_for_each_subscription(bool cutsSubscriber)
    {
        List<TopicMessage<Row>> early = Subscribe<Row>(_subscriber, "rows.*"), twin, late;
        Pass(5);
        PublishSlowly(100, seconds: 0.1);
        using (World.Partition(cutsSubscriber ? _subscriber : _publisher))
        {
            PublishSlowly(10, seconds: 10);
            (twin, late) = (Subscribe<Row>(_subscriber, "rows.*"), Subscribe<Row>(_subscriber, "rows.>"));
            PublishSlowly(70, seconds: 10);
        }

        PublishSlowly(20, seconds: 10);

        AssertAccounted(early, first: 0);
        AssertAccounted(twin, first: 110);
        AssertAccounted(late, first: 110);
    }

    [Fact]
    public void Messages_that_a_disconnecting_publisher_gave_up_are_counted_after_it_has_reconnected()
    {
        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, "rows.*");
        Pass(5);
        PublishRows(5);
        using (World.Partition(_publisher))
        {
            PublishRows(7);
            World.Run(() => _publisher.Mesh.DisconnectAsync());
        }

        World.Run(() => _publisher.Mesh.ConnectAsync());
        PublishSlowly(3, seconds: 20);

        AssertAccounted(received, first: 0);
    }

    [Fact]
    public void Unacknowledged_messages_of_a_lost_session_count_only_if_they_did_not_arrive()
    {
        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, "rows.*");
        Pass(5);
        PublishSlowly(3, seconds: 0.1);

        new FaultInjector(World.System).Fail($"/user/pigeon/{_subscriber.Id}/messaging");
        PublishRows(4);
        PublishSlowly(3, seconds: 2);

        AssertAccounted(received, first: 0);
    }

    [Fact]
    public void Messages_wait_for_a_first_link_that_takes_minutes()
    {
        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, "rows.*");
        using (World.Partition(_publisher))
            PublishSlowly(12, seconds: 10);
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 12), received.Select(message => message.Value.Number));
    }

    [Theory]
    [InlineData(">", null, 1)]
    [InlineData("rows.*", true, 2000)]      // more topics than a report of skipped messages can name
    public void Monitor_on_a_slow_line_skips_and_never_paces_the_publisher(string pattern, bool? isMonitor, int topics)
    {
        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, pattern, new() { IsMonitor = isMonitor });
        Pass(5);
        World.Links.LimitBandwidth(_subscriber.Id, null, 50_000);

        Assert.InRange(SecondsOf(() => PublishRows(2000, topics, bytes: 2000)), 0, 1);
        Pass(120);

        AssertAccounted(received, first: 0);
    }

    [Fact]
    public void Ordinary_subscription_paces_the_publisher_although_a_monitor_is_fast()
    {
        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, ">", new() { IsMonitor = false });
        Subscribe<Row>(World.Peers[2], ">");
        Pass(5);
        World.Links.LimitBandwidth(_subscriber.Id, null, 200_000);

        PublishRows(300, bytes: 10_000);
        Pass(10);

        Assert.Equal(300, received.Count);
    }

    [Fact]
    public void Monitor_does_not_hold_up_another_subscription_of_its_member()
    {
        Subscribe<object>(_subscriber, ">");
        List<TopicMessage<string>> orders = Subscribe<string>(_subscriber, "orders");
        Pass(5);
        World.Links.LimitBandwidth(_subscriber.Id, null, 50_000);

        PublishRows(100, bytes: 10_000);
        Publish<string>(_publisher, "orders", "urgent");
        Pass(3);

        Assert.Equal(0, Assert.Single(orders).Missed);
    }

    [Fact]
    public void New_subscriber_is_not_sent_the_replay_that_it_would_discard()
    {
        Pass(5);
        PublishRows(90, bytes: 10_000);
        Pass(1);
        long before = World.Links.Counters.BytesDelivered;

        List<TopicMessage<Row>> received = Subscribe<Row>(_subscriber, "rows.*");
        Pass(5);

        Assert.Empty(received);
        Assert.InRange(World.Links.Counters.BytesDelivered - before, 1, 50_000);
    }

    private void PublishRows(int count, int topics = 3, int bytes = 0) => World.Run(async () =>
    {
        for (var i = 0; i < count; i++)
            await _publisher.Mesh.PublishAsync($"rows.{_published % topics}", new Row(_published++, new('x', bytes)));
    });

    private void PublishSlowly(int count, double seconds)
    {
        for (var i = 0; i < count; i++)
        {
            PublishRows(1);
            Pass(seconds);
        }
    }

    private void AssertAccounted(List<TopicMessage<Row>> received, int first)
    {
        long next = first;
        foreach (TopicMessage<Row> message in received)
        {
            Assert.Equal(next + message.Missed, message.Value.Number);
            next = message.Value.Number + 1;
        }

        Assert.Equal(_published, next);
        Assert.Contains(received, message => message.Missed > 0);
    }

    private sealed record Row(int Number, string Text);
}
