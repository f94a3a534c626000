using Akka.Streams.Dsl;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Which receivers get a durable message, and what else a subscriber's handler gets.</summary>
public sealed class ReceiverChoiceTests : EventSpec
{
    [Theory, InlineData("named"), InlineData("work"), InlineData("own work")]
    public void Subscriptions_leave_durable_messages_for_a_handler_and_the_problem_names_the_remedy(string kind)
    {
        bool isWork = kind != "named";
        TestPeer receiver = kind == "own work" ? Office : Edge;
        TestPeer reporter = isWork ? Office : Edge;
        ReceiveOptions options = new() { Group = isWork ? "displays" : null };
        Task<TopicMessage<int>> looped = World.Runtime.Begin(() => receiver.Mesh.SubscribeAsync<int>("work", options).FirstAsync().AsTask());
        Task<TopicMessage<int>> streamed = receiver.PubSub.Source<int>("*", options).RunWith(Sink.First<TopicMessage<int>>(), World.System);
        EnqueuedMessage sent = Enqueue(1, to: isWork ? To.Any : To.Name("edge"));

        Pass(90);
        Assert.Matches("^1 durable messages? on 'work' .*AcceptDurable", Assert.Single(WarningsOf(reporter)));

        List<int> handled = Serve(receiver);
        AwaitReceipt(sent);
        Assert.Equal([1], handled);
        Assert.False(looped.IsCompleted || streamed.IsCompleted);
    }

    [Fact]
    public void Work_that_another_worker_takes_is_no_problem()
    {
        _ = Edge.PubSub.Source<int>("work", new() { Group = "displays" }).RunForeach(_ => { }, World.System);
        Serve(Carrier, seconds: 60, options: new ReceiveOptions { MaxConcurrency = 1 });
        for (var value = 0; value < 10; value++)
            Enqueue(value, to: To.Any);

        Pass(90);

        Assert.Empty(WarningsOf(Office));
    }

    [Fact]
    public void Subscription_that_accepts_durable_messages_gets_those_without_a_handler()
    {
        List<TopicMessage<int>> rest = Subscribe<int>(Edge, ">");
        List<int> handled = Serve(Edge);

        Array.ForEach([Enqueue(1), Enqueue(2, "audit.door")], AwaitReceipt);

        Assert.Equal((1, 2), (Assert.Single(handled), Assert.Single(rest).Value));
    }

    [Fact]
    public void Handler_of_a_subscriber_takes_no_request_and_yields_other_messages_to_a_plain_one()
    {
        Listen(Edge, "billing");
        AwaitSubscribed(Edge);
        Fails(MeshErrors.NoHandler, () => Ask(Office, To.Any, Paid));
        AwaitReceipt(Enqueue(1, Paid));

        List<int> plain = Serve(Edge, Paid);
        Pass(5);
        Assert.Equal("edge", Ask(Office, To.Any, Paid));
        AwaitReceipt(Enqueue(2, Paid));
        AwaitReceipt(Raise(3));

        Assert.Equal([1, 3], Handled.Select(message => message.Value));
        Assert.Equal([1, 2], plain);
    }
}
