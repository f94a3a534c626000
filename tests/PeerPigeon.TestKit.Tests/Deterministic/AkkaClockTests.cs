using Akka;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Util;

namespace PeerPigeon.TestKit.Tests.Deterministic;

/// <summary>The parts of Akka.NET that read a real clock or a random source.</summary>
public sealed class AkkaClockTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void Every_termination_callback_runs()
    {
        TestWorld world = new();
        List<int> calls = [];
        world.System.RegisterOnTermination(() => calls.Add(1));
        world.System.RegisterOnTermination(() => calls.Add(2));

        world.Dispose();

        Assert.Equal([2, 1], calls);
    }

    [Theory]
    [InlineData(false, 31, false)]
    [InlineData(false, 29, true)]
    [InlineData(true, 31, false)]
    [InlineData(true, 29, true)]
    public void Supervisor_counts_restarts_in_virtual_time(bool isForAll, int secondsBetween, bool isStopped)
    {
        using TestWorld world = new(seed: 3, "akka.loglevel = OFF");
        SupervisorStrategy strategy = isForAll
            ? new AllForOneStrategy(2, Minute, _ => Directive.Restart)
            : new OneForOneStrategy(2, Minute, _ => Directive.Restart);
        List<Terminated> stops = [];
        IActorRef parent = world.System.ActorOf(Props.Create(() => new Parent(strategy, stops)));

        for (var i = 0; i < 10; i++)
        {
            parent.Tell("fail");
            world.Advance(secondsBetween * Second);
        }

        Assert.Equal(isStopped, stops.Count > 0);
    }

    [Theory]
    [InlineData("IdleTimeout")]
    [InlineData("BackpressureTimeout")]
    [InlineData("KeepAlive")]
    [InlineData("Throttle")]
    [InlineData("Delay")]
    [InlineData("RestartSource")]
    public void Stage_that_reads_the_real_clock_is_refused_by_name(string stage)
    {
        using TestWorld world = new(seed: 3);
        Source<int, NotUsed> never = Source.Never<int>();
        Source<int, NotUsed> source = stage switch
        {
            "IdleTimeout" => never.IdleTimeout(Minute),
            "BackpressureTimeout" => never.BackpressureTimeout(Minute),
            "KeepAlive" => never.KeepAlive(Minute, () => 0),
            "Throttle" => Source.Single(1).Throttle(1, Second, 1, ThrottleMode.Shaping),
            "Delay" => Source.Single(1).ConcatMany(_ => never.Delay(Minute)),
            _ => RestartSource.WithBackoff(() => never, RestartSettings.Create(Second, Minute, 0)),
        };
        TestService service = world.AddService();

        InvalidOperationException failure = Assert.Throws<InvalidOperationException>(() =>
        {
            service.OnStart(started => { _ = source.RunWith(Sink.Ignore<int>(), world.System.Materializer()); });
            world.Advance(2 * Minute);
        });

        Assert.StartsWith($"Akka.NET's {stage}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Random_source_repeats_with_the_seed_and_only_inside_the_world()
    {
        Random own = ThreadLocalRandom.Current;

        Assert.Equal(Draw(1), Draw(1));
        Assert.NotEqual(Draw(1), Draw(2));
        Assert.Same(own, ThreadLocalRandom.Current);

        static int Draw(ulong seed)
        {
            using TestWorld world = new(seed);
            return world.Run(() => Task.FromResult(ThreadLocalRandom.Current.Next()));
        }
    }

    private sealed class Parent : ReceiveActor
    {
        private readonly SupervisorStrategy _strategy;

        public Parent(SupervisorStrategy strategy, List<Terminated> stops)
        {
            _strategy = strategy;
            IActorRef child = Context.Watch(Context.ActorOf<Failing>());
            Receive<string>(text => child.Tell(text));
            Receive<Terminated>(stops.Add);
        }

        protected override SupervisorStrategy SupervisorStrategy() => _strategy;
    }

    private sealed class Failing : UntypedActor
    {
        protected override void OnReceive(object message) => throw new IOException("the scanner is busy");
    }
}
