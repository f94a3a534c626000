using Akka.Actor;
using Akka.Routing;
using Akka.Streams;
using Akka.Streams.Dsl;
using PeerPigeon.Actors.PubSub;
using PeerPigeon.TestKit;
using static PeerPigeon.Actors.MeshPubSub;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class MediatorTests : MessagingSpec
{
    private readonly TestPeer _office, _edge;
    private readonly List<object> _received = [];
    private readonly IActorRef _actor;

    public MediatorTests() : base("akka.loglevel = WARNING")
    {
        _office = Add("office", mesh => mesh.StatePath = "disk");
        _edge = Add("edge", mesh => (mesh.StatePath, mesh.AllowGlobalFallback, mesh.EnableDetailedErrors) = ("disk", true, true));
        _actor = World.System.ActorOf(Props.Create(() => new Doubler(_received)));
        Pass(5);
    }

    [Fact]
    public void Actor_gets_each_message_once_until_it_unsubscribes()
    {
        Call<SubscribeAck>(_edge, new Subscribe<string>("a.*", _actor));
        Call<SubscribeAck>(_edge, new Subscribe<string>("a.*", _actor));
        _office.PubSub.Mediator.Tell(new Publish("a.x", "one"));
        Pass(1);
        Call<UnsubscribeAck>(_edge, new Unsubscribe("a.*", _actor));
        _office.PubSub.Mediator.Tell(new Publish("a.x", "two"));
        Pass(1);

        Assert.Equal("one", Assert.IsType<TopicMessage<string>>(Assert.Single(_received)).Value);
    }

    [Theory, InlineData("caf\u00e9"), InlineData("cafe\u0301")]
    public void Second_type_for_a_topic_is_refused_until_the_actor_unsubscribes(string spelling)
    {
        Call<SubscribeAck>(_edge, new Subscribe<string>("caf\u00e9", _actor));
        Call<SubscribeAck>(_edge, new Serve<string>("caf\u00e9", _actor));

        Assert.Contains("as String", Fails(MeshErrors.Conflict, () => Call<SubscribeAck>(_edge, new Subscribe<Uri>(spelling, _actor))).Message);
        Fails(MeshErrors.Conflict, () => Call<SubscribeAck>(_edge, new Serve<Uri>(spelling, _actor)));
        _office.PubSub.Mediator.Tell(new Publish("caf\u00e9", "open"));
        Pass(1);
        Assert.IsType<TopicMessage<string>>(Assert.Single(_received));
        Call<UnsubscribeAck>(_edge, new Unsubscribe(spelling, _actor));
        Call<SubscribeAck>(_edge, new Subscribe<Uri>(spelling, _actor));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Actor_reference_in_a_payload_is_refused_with_the_remedy(bool usesSystemTextJson)
    {
        CallOptions options = new() { Serializer = usesSystemTextJson ? PayloadSerializer.SystemTextJson() : null };
        object[] payloads = [_actor, new { ReplyTo = _actor }, new List<object> { World.System.ActorSelection("/user/a") }];

        Assert.All(payloads, payload => Assert.Contains(
            "use Request", Fails(MeshErrors.BadContent, () => Call<object>(_office, new Publish("jobs", payload, options))).Message));
    }

    [Fact]
    public void Requests_keep_their_order_while_they_wait_for_room_in_the_mailbox()
    {
        var gate = new TaskCompletionSource();
        IActorRef blocked = World.System.ActorOf(Props.Create(() => new Blocked(gate.Task, _received)));
        Call<SubscribeAck>(_edge, new Serve<int>("set", blocked));
        for (var i = 0; i <= SubscriberMailbox.MaxMessages; i++)
            blocked.Tell(new TopicMessage<int>("set", -1, default, default));
        for (var i = 0; i < 20; i++)
        {
            _office.PubSub.Mediator.Tell(new Request<int>(_edge.Id, "set", i));
            Pass(i == 0 ? 2 : 0.003);
        }

        _ = World.Begin(() => Task.FromResult(gate.TrySetResult()));
        Pass(1);

        Assert.Equal(Enumerable.Range(0, 20), _received.Cast<TopicMessage<int>>().Select(request => request.Value).Where(value => value >= 0));
    }

    [Fact]
    public void Actor_and_stream_share_a_group_and_receive_headers()
    {
        ReceiveOptions group = new() { Group = "workers" };
        List<TopicMessage<int>> streamed = [];
        Call<SubscribeAck>(_edge, new Subscribe<int>("jobs", _actor, group));
        _ = _edge.PubSub.Source<int>("jobs", group).RunForeach(streamed.Add, World.System);
        Pass(3);
        CallOptions tenant = new() { Headers = new Dictionary<string, string> { ["tenant"] = "a" } };

        _ = Source.From(Enumerable.Range(0, 20))
            .RunWith(_office.PubSub.SinkWithHeaders<int>("jobs", job => new Dictionary<string, string> { ["id"] = $"{job}" }, tenant), World.System);
        Pass(3);

        Assert.InRange(streamed.Count, 1, 19);
        Assert.Equal(
            Enumerable.Range(0, 20).Select(job => $"a{job}"),
            streamed.Concat(_received.Cast<TopicMessage<int>>()).OrderBy(job => job.Value).Select(job => job.Headers["tenant"] + job.Headers["id"]));
    }

    [Fact]
    public void Actor_serves_requests_and_durable_messages_until_it_stops()
    {
        Call<SubscribeAck>(_edge, new Serve<int>("double", _actor));

        Assert.Equal(42, Call<MemberReply<int>>(_office, new Request<int>(To.Any, "double", 21)).Value);
        Assert.Equal(4, Assert.Single(Call<MemberReply<int>[]>(_office, new RequestAll<int>(To.All, "double", 2))).Value);
        Assert.Equal("negative", Fails(MeshErrors.HandlerFailed, () => Call<int>(_office, new Request<int>(To.Any, "double", -1))).RemoteMessage);
        EnqueuedMessage sent = Call<EnqueuedMessage>(_office, new Enqueue(To.Name("edge"), "double", 1, TimeSpan.FromHours(1)));
        World.Run(() => _office.Mesh.WaitForReceiptAsync(sent.MessageId));
        World.System.Stop(_actor);
        Pass(1);
        Fails(MeshErrors.NoHandler, () => Call<int>(_office, new Request<int>(To.Any, "double", 1)));
    }

    [Fact]
    public void Actor_serves_two_subscribers_of_one_topic_until_it_unsubscribes()
    {
        Call<SubscribeAck>(_edge, new Serve<int>("order.paid", _actor, new() { Subscriber = "billing" }));
        Call<SubscribeAck>(_edge, new Serve<int>("order.paid", _actor, new() { Subscriber = "shipping" }));
        World.Run(() => _edge.Mesh.Queue.WaitUntilSubscribedAsync());

        EnqueuedMessage sent = Call<EnqueuedMessage>(_office, new Enqueue(To.Subscribers, "order.paid", 1, TimeSpan.FromHours(1)));
        World.Run(() => _office.Mesh.WaitForReceiptAsync(sent.MessageId));
        Call<UnsubscribeAck>(_edge, new Unsubscribe("order.paid", _actor));
        Call<EnqueuedMessage>(_office, new Enqueue(To.Subscribers, "order.paid", 2, TimeSpan.FromHours(1)));
        Pass(10);

        Assert.Equal(["billing", "shipping"], _received.Cast<TopicMessage<int>>().Select(message => message.Subscriber).Order());
        Assert.Equal([1, 1], World.Run(() => _office.Mesh.Queue.GetUsageAsync()).Subscribers.Select(subscriber => subscriber.Waiting));
    }

    [Fact]
    public void Subscription_and_request_that_name_subscribers_fail()
    {
        Subscribe<int> subscribe = new("order.paid", _actor, new() { Subscriber = "billing" });

        Assert.Contains("MeshPubSub.Serve", Fails(MeshErrors.BadContent, () => Call<SubscribeAck>(_edge, subscribe)).Message);
        Fails(MeshErrors.BadContent, () => Call<SubscribeAck>(_edge, subscribe));
        Fails(MeshErrors.BadContent, () => Call<object>(_office, new Request<int>(To.Subscribers, "order.paid", 1)));
    }

    [Fact]
    public void Durable_message_is_delivered_again_if_the_actor_never_replies()
    {
        Call<SubscribeAck>(_edge, new Serve<string>("ignored", _actor) { RedeliverAfter = TimeSpan.FromMinutes(2) });
        Call<EnqueuedMessage>(_office, new Enqueue(To.Name("edge"), "ignored", "text", TimeSpan.FromHours(1)));
        Pass(180);

        Assert.Equal(2, _received.Count);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void Job_that_outlasts_the_redelivery_time_gets_its_receipt(bool blocksMailbox, int runs)
    {
        IActorRef actor = World.System.ActorOf(Props.Create(() => new Slow(World.Time, blocksMailbox, _received)));
        Call<SubscribeAck>(_edge, new Serve<int>("print", actor));
        EnqueuedMessage sent = Call<EnqueuedMessage>(_office, new Enqueue(To.Any, "print", 1, TimeSpan.FromHours(1)));
        Pass(110);

        Assert.Equal(QueueState.Handled, World.Run(() => _office.Mesh.Queue.GetAsync(sent.MessageId)).State);
        Assert.Equal(runs, _received.Count);
    }

    [Theory, InlineData("serve"), InlineData("subscribe"), InlineData("pool")]
    public void Slow_actor_can_postpone_and_then_reject_a_durable_message(string kind)
    {
        var gate = new TaskCompletionSource();
        Props props = Props.Create(() => new Declining(gate.Task, _received));
        IActorRef actor = World.System.ActorOf(kind == "pool" ? new RoundRobinPool(2).Props(props) : props);
        Call<SubscribeAck>(_edge, kind == "serve" ? new Serve<int>("print", actor) : new Subscribe<int>("print", actor, AcceptingDurable));
        EnqueuedMessage sent = Call<EnqueuedMessage>(_office, new Enqueue(To.Name("edge"), "print", 1, TimeSpan.FromHours(1)));
        Pass(20);
        gate.SetResult();
        Pass(290);
        Assert.Equal([1], _received);

        MeshException rejection = Fails(MeshErrors.Rejected, () => World.Run(() => _office.Mesh.WaitForReceiptAsync(sent.MessageId)));
        Assert.Contains("no paper", rejection.Message);
        Assert.Equal([1, 2], _received);
    }

    [Theory, InlineData("throws"), InlineData("stops"), InlineData("pool")]
    public void Durable_message_outlasts_a_subscriber_that_fails(string kind)
    {
        World.AllowException<InvalidOperationException>();
        Props props = Props.Create(() => new Failing(kind == "stops"));
        IActorRef broken = World.System.ActorOf(kind == "pool" ? new RoundRobinPool(2).Props(props) : props);
        Call<SubscribeAck>(_edge, new Subscribe<int>("print", broken, AcceptingDurable));
        EnqueuedMessage sent = Call<EnqueuedMessage>(_office, new Enqueue(To.Name("edge"), "print", 1, TimeSpan.FromHours(1)));
        Pass(2);
        World.System.Stop(broken);

        Call<SubscribeAck>(_edge, new Subscribe<int>("print", _actor, AcceptingDurable));
        World.Run(() => _office.Mesh.WaitForReceiptAsync(sent.MessageId));

        Assert.Single(_received);
    }

    [Fact]
    public void Subscribing_actor_leaves_a_durable_message_for_one_that_serves()
    {
        Call<SubscribeAck>(_edge, new Subscribe<int>("double", _actor));
        Call<EnqueuedMessage>(_office, new Enqueue(To.Name("edge"), "double", 1, TimeSpan.FromHours(1)));
        Pass(10);
        Assert.Empty(_received);

        Call<SubscribeAck>(_edge, new Serve<int>("double", _actor));
        Pass(10);

        Assert.Single(_received);
    }

    [Fact]
    public void Request_fails_when_its_actor_stops_without_a_reply()
    {
        Call<SubscribeAck>(_edge, new Serve<string>("work", _actor));
        Task<string> call = BeginAsk(_office, To.Any);
        Pass(1);
        World.System.Stop(_actor);

        Fails(MeshErrors.HandlerFailed, () => World.Run(() => call));
    }

    [Fact]
    public void Invalid_command_is_answered_with_a_failure()
    {
        Fails(MeshErrors.BadTopic, () => Call<SubscribeAck>(_edge, new Subscribe<int>("a b", _actor)));
        Fails(MeshErrors.BadTopic, () => Call<int>(_edge, new Publish("a.*", 1)));
        Assert.Throws<ArgumentException>(() => Call<SubscribeAck>(_edge, new Subscribe<int>("a", World.System.DeadLetters)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Mailbox_of_a_blocked_subscriber_stays_bounded(bool isPool)
    {
        var gate = new TaskCompletionSource();
        Props props = Props.Create(() => new Blocked(gate.Task, _received));
        IActorRef blocked = World.System.ActorOf(isPool ? props.WithRouter(new RoundRobinPool(2)) : props);
        Call<SubscribeAck>(_edge, new Subscribe<int>("n", blocked, new() { Capacity = 2000 }));
        Pass(1);
        Publish(_office, "n", Enumerable.Range(0, 10_000));
        Pass(5);
        World.Run(() => Task.FromResult(gate.TrySetResult()));
        Pass(5);

        Assert.InRange(_received.Count, 2000 + SubscriberMailbox.MaxMessages, 2010 + SubscriberMailbox.MaxMessages);
        Assert.Equal(10_000, _received.Cast<TopicMessage<int>>().Sum(message => 1 + message.Missed));
    }

    [Fact]
    public void Events_start_with_the_state_and_follow_a_fallback_and_a_return()
    {
        _edge.PubSub.Mediator.Tell(new SubscribeToEvents(_actor));
        _office.Leave();
        World.WaitUntil(() => _edge.Mesh.IsUsingGlobalFallback);
        _office.Start();
        Pass(120);

        Assert.Equal(["state office", "left office", "in global", "in fleet", "joined office"], _received.Select(message => message switch
        {
            CurrentState state => $"state {state.Members.Single().Name}",
            MemberLeft left => $"left {left.Name}",
            MemberJoined joined => $"joined {joined.Member.Name}",
            _ => $"in {((NetworkChanged)message).Status.NetworkName}",
        }));
    }

    [Fact]
    public void Sink_backpressures_on_a_slow_line_and_the_source_emits_everything_in_order()
    {
        World.Links.LimitBandwidth(_edge.Id, 100_000, 100_000);
        var pulled = 0;
        var emitted = _office.PubSub.Source<string>("n").Select(message => message.Value.Length).Take(200).RunWith(Sink.Seq<int>(), World.System);
        Pass(1);
        _ = Source.From(Enumerable.Range(10_000, 200)).Select(length => new string('x', pulled = length))
            .RunWith(_edge.PubSub.Sink<string>("n"), World.System);
        Pass(2);

        Assert.InRange(pulled, 10_010, 10_060);
        Assert.Equal(Enumerable.Range(10_000, 200), World.Run(() => emitted));
        Pass(1);
        Assert.Empty(((PeerPigeonMesh)_office.Mesh).View.Endpoints.Current.Endpoints);
    }

    [Theory, InlineData("each"), InlineData("awaited"), InlineData("after awaiting"), InlineData("long"), InlineData("killable")]
    public void Source_confirms_only_the_durable_messages_that_a_sequential_stream_has_processed(string shape)
    {
        var source = _edge.PubSub.Source<int>("n", AcceptingDurable).Select(message => message.Value);
        _ = (shape switch
        {
            "awaited" => source.SelectAsync(1, async value => FailAtTwo(await SlowlyAsync(value))),
            "after awaiting" => source.SelectAsync(1, SlowlyAsync),
            "long" => source.SelectAsync(1, SlowlyAsync).SelectMany(value => Enumerable.Repeat(1, 5000).Append(value)),
            "killable" => source.Via(KillSwitches.Single<int>()).Via(KillSwitches.Shared("all").Flow<int>())
                .Via(CancellationToken.None.AsFlow<int>()),
            _ => source.Where(value => value > 0).Take(5),
        }).RunForeach(value => FailAtTwo(value), World.System);

        Assert.Equal([QueueState.Handled, QueueState.Waiting], EnqueueTwo());

        static int FailAtTwo(int value) => value == 2 ? throw new FormatException() : value;
    }

    [Fact]
    public void Stream_that_buffers_gets_durable_messages_if_it_asks_for_them()
    {
        _ = _edge.PubSub.Source<int>("n", AcceptingDurable).Grouped(10).RunForeach(_ => { }, World.System);

        Assert.Equal([QueueState.Handled, QueueState.Handled], EnqueueTwo());
    }

    [Fact]
    public void Sink_waits_during_a_fallback()
    {
        _office.Leave();
        World.WaitUntil(() => _edge.Mesh.IsUsingGlobalFallback);
        Task done = Source.From(Enumerable.Range(1, 3)).RunWith(_edge.PubSub.Sink<int>("n"), World.System);
        Pass(10);
        Assert.False(done.IsCompleted);

        _office.Start();
        List<TopicMessage<int>> received = Subscribe<int>(_office, "n");
        Pass(120);
        Assert.Equal([1, 2, 3], received.Select(message => message.Value));
    }

    private async Task<int> SlowlyAsync(int value)
    {
        await Delay(1);
        return value;
    }

    private QueueState[] EnqueueTwo()
    {
        EnqueuedMessage[] sent =
            [.. Enumerable.Range(1, 2).Select(i => World.Run(() => _office.Mesh.EnqueueAsync(_edge.Id, "n", i, TimeSpan.FromDays(1))))];
        Pass(10);
        return Array.ConvertAll(sent, one => World.Run(() => _office.Mesh.Queue.GetAsync(one.MessageId)).State);
    }

    private T Call<T>(TestPeer peer, object command) => World.Run(() => peer.PubSub.Mediator.Ask<T>(command, Timeout.InfiniteTimeSpan));

    private sealed class Doubler(List<object> received) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            received.Add(message);
            if (message is TopicMessage<int> { Value: var number })
                Sender.Tell(number < 0 ? new Status.Failure(new InvalidOperationException("negative")) : 2 * number);
        }
    }

    private sealed class Failing(bool stops) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (!stops)
                throw new InvalidOperationException("a bad deployment");
            Context.Stop(Self);
        }
    }

    private sealed class Declining : ReceiveActor
    {
        public Declining(Task gate, List<object> attempts) => ReceiveAsync<TopicMessage<int>>(async message =>
        {
            await gate;
            attempts.Add(message.Attempt);
            if (message.Attempt == 1)
                message.RetryAfter(TimeSpan.FromMinutes(5));
            else
                message.Reject("no paper");
            Sender.Tell(0);
        });
    }

    private sealed class Blocked : ReceiveActor
    {
        public Blocked(Task gate, List<object> received) => ReceiveAsync<TopicMessage<int>>(async message =>
        {
            await gate;
            received.Add(message);
        });
    }

    private sealed class Slow : ReceiveActor
    {
        public Slow(TimeProvider time, bool blocksMailbox, List<object> received) => ReceiveAsync<TopicMessage<int>>(async message =>
        {
            TimeSpan duration = TimeSpan.FromSeconds(100);
            received.Add(message);
            Context.System.Scheduler.ScheduleTellOnce(duration, Sender, "done", Self);
            if (blocksMailbox)
                await Task.Delay(duration, time);
        });
    }
}
