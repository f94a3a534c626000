using Akka.Streams;
using Akka.Streams.Dsl;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A program of version 0.4.0, which receives durable messages through <c>SelectAsync(4)</c>.</summary>
[Trait("Tier", "Commit")]
public sealed class BufferedStreamTests : DurableSpec
{
    [Theory]
    [InlineData("named")]
    [InlineData("work")]
    [InlineData("own work")]
    public void Waiting_messages_are_a_problem_that_names_the_remedy(string kind)
    {
        bool isWork = kind != "named";
        TestPeer receiver = kind == "own work" ? Office : Edge;
        TestPeer reporter = isWork ? Office : Edge;
        ReceiveOptions options = new() { Group = isWork ? "workers" : null };
        UniqueKillSwitch stream = Run(receiver, options);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 10).Select(value => Enqueue(value, to: isWork ? To.Any : To.Name("edge")))];

        Pass(90);
        Assert.Matches("^10 durable messages on 'work' .*SelectAsync.*AcceptDurable", Assert.Single(WarningsOf(reporter)));

        stream.Shutdown();
        Pass(1);
        Run(receiver, options with { AcceptDurable = true });
        Pass(10);
        Assert.All(sent, message => Assert.Equal(QueueState.Handled, Describe(message).State));
        Assert.Empty(WarningsOf(reporter));
    }

    [Fact]
    public void Work_that_another_worker_takes_is_no_problem()
    {
        Run(Edge, new ReceiveOptions { Group = "workers" });
        Serve(Carrier, seconds: 60, options: new ReceiveOptions { MaxConcurrency = 1 });
        for (var value = 0; value < 10; value++)
            Enqueue(value, to: To.Any);

        Pass(90);

        Assert.Empty(WarningsOf(Office));
    }

    private UniqueKillSwitch Run(TestPeer peer, ReceiveOptions options) => peer.PubSub.Source<int>("work", options)
        .SelectAsync(4, message => Task.FromResult(message.Value))
        .ViaMaterialized(KillSwitches.Single<int>(), Keep.Right)
        .To(Sink.Ignore<int>())
        .Run(World.System);
}
