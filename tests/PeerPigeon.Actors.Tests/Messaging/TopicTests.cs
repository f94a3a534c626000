using System.Diagnostics;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class TopicTests : MessagingSpec
{
    private readonly TestPeer _office, _edge;

    public TopicTests() : base("peerpigeon.messaging.backlog-bytes = 2 MiB") => (_office, _edge) = (Add("office"), Add("edge-1"));

    [Fact]
    public void Wildcards_select_topics_even_before_the_first_link_opens()
    {
        List<TopicMessage<int>> one = Subscribe<int>(_office, "a.*"), rest = Subscribe<int>(_office, "a.>"), own = Subscribe<int>(_edge, "b.x");
        var chat = 0;
        _office.Mesh.MessageReceived += (_, _) => chat++;
        foreach (string topic in new[] { "a", "a.x", "a.x.y", "b.x" })
            Publish(_edge, topic, 1);
        Pass(5);

        Assert.Equal(["a.x"], one.Select(message => message.Topic));
        Assert.Equal(["a.x", "a.x.y"], rest.Select(message => message.Topic));
        Assert.Equal((_edge.Id, "edge-1", 1, 0), (one[0].From, one[0].FromName, own.Count, chat));
    }

    [Fact]
    public void New_subscription_gets_later_messages_once_and_no_earlier_ones()
    {
        List<TopicMessage<int>> old = Subscribe<int>(_office, "a.x");
        Pass(5);
        Publish(_edge, "a.x", 1);
        Pass(1);
        List<TopicMessage<int>> added = Subscribe<int>(_office, "a.*");
        Publish(_edge, "a.y", 2);
        Publish(_edge, "a.x", 3);
        Pass(1);

        Assert.Equal([1, 3], old.Select(message => message.Value));
        Assert.Equal([2, 3], added.Select(message => message.Value));
    }

    [Fact]
    public void Messages_arrive_once_and_in_order_through_a_forwarder_on_lossy_links()
    {
        World.Links.ForbidLink(_office.Id, _edge.Id);
        Add("forwarder");
        List<TopicMessage<int>> received = Subscribe<int>(_office, "n");
        Pass(30);
        World.Links.Options = World.Links.Options with { Loss = 0.1, Duplication = 0.1, Reordering = 0.2 };
        Publish(_edge, "n", Enumerable.Range(0, 20_000));
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 20_000), received.Select(message => message.Value));
    }

    [Fact]
    public void Restarted_subscriber_gets_no_replay_of_earlier_messages()
    {
        Pass(5);
        Publish(_edge, "n", 1);
        Pass(1);
        _office.Crash();
        _office.Start();
        List<TopicMessage<int>> received = Subscribe<int>(_office, "n");
        Publish(_edge, "n", 2);
        Pass(20);

        Assert.Equal(2, Assert.Single(received).Value);
    }

    [Fact]
    public void Partition_of_two_minutes_loses_nothing()
    {
        List<TopicMessage<int>> received = Subscribe<int>(_office, "n");
        Add("edge-2");
        Pass(5);
        Publish(_edge, "n", 0);
        Pass(1);
        using (World.Partition(_office))
        {
            for (var i = 1; i <= 12; i++, Pass(10))
                Publish(_edge, "n", i);
            Assert.Empty(_edge.Mesh.FindMembers(To.Name("office")));
        }

        Pass(120);
        Assert.Equal(Enumerable.Range(0, 13), received.Select(message => message.Value));
    }

    [Fact]
    public void Slow_reader_skips_ahead_and_gets_the_number_of_missed_messages()
    {
        List<TopicMessage<int>> slow = Subscribe<int>(_office, "n", new() { Capacity = 5 }, secondsEach: 1), fast = Subscribe<int>(_office, "n");
        Publish(_edge, "n", Enumerable.Range(0, 100));
        Pass(20);

        Assert.Equal((100, 99), (fast.Count, slow[^1].Value));
        Assert.InRange(slow.Count, 5, 6);
        Assert.Equal(100, slow.Sum(message => 1 + message.Missed));
    }

    [Fact]
    public void Member_on_a_slow_line_skips_ahead_and_does_not_delay_the_others()
    {
        TestPeer remote = Add("edge-2");
        World.Links.LimitBandwidth(remote.Id, 50_000, 50_000);
        List<TopicMessage<string>> slow = Subscribe<string>(remote, "n"), fast = Subscribe<string>(_office, "n");
        Pass(10);

        Assert.InRange(SecondsOf(() => Publish(_edge, "n", Enumerable.Repeat(new string('x', 10_000), 600))), 0, 5);
        Pass(120);
        Assert.Equal(600, fast.Count);
        Assert.InRange(slow.Count, 200, 300);
        Assert.Equal(600, slow.Sum(message => 1 + message.Missed));
    }

    [Fact]
    public void Publisher_on_a_slow_line_is_paced_and_its_requests_still_pass()
    {
        World.Links.LimitBandwidth(_edge.Id, 100_000, 100_000);
        List<TopicMessage<string>> received = Subscribe<string>(_office, "n");
        Serve(_office);
        Pass(5);

        Assert.InRange(SecondsOf(() => Publish(_edge, "n", Enumerable.Repeat(new string('x', 10_000), 400))), 40, 65);
        Assert.InRange(SecondsOf(() => Ask(_edge, To.Any)), 0, 1);
        Pass(10);
        Assert.Equal(400, received.Count);
    }

    [Fact]
    public void Disconnecting_sends_what_was_just_published()
    {
        List<TopicMessage<int>> received = Subscribe<int>(_office, "n");
        Pass(5);
        Publish(_edge, "n", 1, 2, 3);
        _edge.Leave();

        Assert.Equal(3, received.Count);
    }

    [Fact]
    public void Connecting_while_a_disconnect_is_flushing_leaves_the_peer_connected()
    {
        List<TopicMessage<int>> received = Subscribe<int>(_office, "n");
        Pass(5);
        Publish(_edge, "n", 1);
        _ = World.Begin(() => _edge.Mesh.DisconnectAsync());
        World.Run(() => _edge.Mesh.ConnectAsync());
        Pass(10);
        Publish(_edge, "n", 2);
        Pass(1);

        Assert.Equal([1, 2], received.Select(message => message.Value));
    }

    [Fact]
    public void More_subscriptions_than_an_announcement_holds_all_work()
    {
        List<TopicMessage<int>>[] all = [.. Enumerable.Range(0, 1000).Select(i => Subscribe<int>(_office, $"device.{i}.state"))];
        Publish(_edge, "device.777.state", 1);
        Publish(_edge, "device.777.other", 2);
        Pass(5);

        Assert.Equal((1, 1), (all[777].Count, all.Sum(received => received.Count)));
    }

    [Fact]
    public void Values_keep_their_digits_and_offsets_with_each_serializer()
    {
        Reading sent = new(25000000.12345678m, new DateTimeOffset(2026, 1, 2, 3, 4, 5, new(5, 30, 0)).AddTicks(1234567), "2026-01-02T03:04:05+01:00");
        PayloadSerializer other = PayloadSerializer.SystemTextJson();
        List<TopicMessage<Reading>> first = Subscribe<Reading>(_office, "r"), second = Subscribe<Reading>(_office, "r", new() { Serializer = other });
        Publish(_edge, "r", sent);
        World.Run(() => _edge.Mesh.PublishAsync("r", sent, new CallOptions { Serializer = other }));
        Pass(5);

        Assert.Equal(Enumerable.Repeat((sent, sent.At.Offset), 4), first.Concat(second).Select(message => (message.Value, message.Value.At.Offset)));
    }

    [Fact]
    public void Payload_of_one_mebibyte_arrives_and_a_larger_one_is_refused()
    {
        byte[] bytes = new byte[1 << 20];
        new Random(1).NextBytes(bytes);
        TestPeer raw = Add("edge-2", mesh => mesh.Serializer = PayloadSerializer.Raw);
        List<TopicMessage<byte[]>> received = Subscribe<byte[]>(_office, "b", new() { Serializer = PayloadSerializer.Raw });
        Publish<byte[]>(raw, "b", [bytes]);
        Pass(10);

        Assert.Equal(bytes, Assert.Single(received).Value);
        Fails(MeshErrors.TooLarge, () => Publish<byte[]>(raw, "b", [[.. bytes, 0]]));
    }

    [Fact]
    public void Type_names_are_ignored_and_an_unreadable_message_counts_as_missed()
    {
        List<TopicMessage<Box>> received = Subscribe<Box>(_office, "box");
        Publish<object>(_edge, "box", [42, JObject.Parse("""{"Item":{"$type":"System.Text.StringBuilder, System.Private.CoreLib"}}""")]);
        Pass(5);

        Assert.IsType<JObject>(Assert.Single(received).Value.Item);
        Assert.Equal(1, received[0].Missed);
    }

    [Theory]
    [InlineData(""), InlineData("a..b"), InlineData("a."), InlineData("a b"), InlineData("a\u001b"), InlineData("a*"), InlineData(">.a")]
    public void Malformed_topic_is_refused(string topic)
    {
        Fails(MeshErrors.BadTopic, () => Publish(_edge, topic, 1));
        Fails(MeshErrors.BadTopic, () => _edge.Mesh.SubscribeAsync<int>(topic));
        Fails(MeshErrors.BadTopic, () => Serve(_edge, topic));
    }

    [Fact]
    public void Trace_continues_in_a_subscriber_and_in_a_handler()
    {
        List<(ActivityTraceId?, string?)> seen = [];
        void Record() => seen.Add((Activity.Current?.TraceId, Activity.Current?.TraceStateString));
        _office.Mesh.Handle<int, int>("work", (request, _) =>
        {
            Record();
            return Task.FromResult(request);
        });
        _ = World.Begin(async () =>
        {
            await foreach (TopicMessage<int> message in _office.Mesh.SubscribeAsync<int>("n"))
                Record();
        });
        ActivityTraceId trace = World.Run(async () =>
        {
            using Activity span = new Activity("caller") { TraceStateString = "a=b" }.Start();
            await _edge.Mesh.PublishAsync("n", 1);
            await _edge.Mesh.AskAsync<int>(To.Any, "work", 1);
            return span.TraceId;
        });
        Publish(_edge, "n", 2);
        Pass(5);

        Assert.Equal([(trace, "a=b"), (trace, "a=b")], seen[..2]);
        Assert.NotEqual(trace, seen[2].Item1);
    }

    private sealed record Reading(decimal Value, DateTimeOffset At, string Text);

    private sealed record Box([property: JsonProperty(TypeNameHandling = TypeNameHandling.All)] object Item);
}
