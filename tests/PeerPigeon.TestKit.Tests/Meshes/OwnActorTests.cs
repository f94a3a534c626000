using Akka.Actor;
using Akka.Persistence;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests;

/// <summary>The user's actors start, pause, stop and crash with the process that has created them.</summary>
public sealed class OwnActorTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly TestWorld _world = new(Seeds.Of(1), "akka.loglevel = ERROR");
    private readonly List<string> _events = [];

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Crash_ends_the_actors_of_the_callback_without_PostStop_and_no_others(bool usesSystem)
    {
        TestPeer shop = AddPeer("shop").OnStart(
            peer => _ = usesSystem ? _world.System.ActorOf(Ticker("shop"), "till") : peer.ActorOf(Ticker("shop"), "till"));
        AddPeer("office").OnStart(peer => peer.ActorOf(Ticker("office"), "till"));
        _world.System.ActorOf(Ticker("test"));
        _world.Advance(1.5 * Second);
        _events.Clear();

        shop.Crash();
        _world.Advance(Second);
        Assert.Equal(["office ticks", "office's child ticks", "test ticks", "test's child ticks"], _events.Order(StringComparer.Ordinal));

        _events.Clear();
        shop.Start();
        _world.Advance(Second);
        Assert.Equal(["shop starts", "shop ticks"], _events.Where(entry => entry.StartsWith("shop ", StringComparison.Ordinal)));
    }

    [Fact]
    public void Handler_that_crashes_its_own_peer_sends_nothing_more_and_the_peer_restarts_from_inside()
    {
        int starts = 0;
        TestPeer shop = AddPeer("shop");
        AddPeer("office").OnStart(office =>
        {
            int run = ++starts;
            office.Mesh.Handle<int, int>("book", (_, _) =>
            {
                if (run == 1)
                {
                    office.Crash();
                    office.Start();
                }

                return Task.FromResult(run);
            });
        });
        _world.Advance(5 * Second);

        Assert.Throws<MeshException>(() => _world.Run(() => shop.Mesh.AskAsync<int>(To.Name("office"), "book", 1)));
        _world.Advance(60 * Second);

        Assert.Equal(2, _world.Run(() => shop.Mesh.AskAsync<int>(To.Name("office"), "book", 1)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Clean_stop_lets_an_actor_finish_and_publish_from_PostStop(bool isInside)
    {
        IActorRef closer = ActorRefs.Nobody;
        TestPeer shop = AddPeer("shop").OnStart(peer => closer = peer.ActorOf(Props.Create(() => new Closer(peer.PubSub.Mediator, peer.Time))));
        AddPeer("office").OnStart(async office =>
        {
            await foreach (TopicMessage<string> message in office.Mesh.SubscribeAsync<string>("till"))
                _events.Add(message.Value);
        });
        _world.Advance(5 * Second);

        closer.Tell("count");
        if (isInside)
            _world.System.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, shop.Leave);
        else
            shop.Leave();
        _world.Advance(10 * Second);

        Assert.Equal(["counted", "closed"], _events);
        Assert.False(shop.IsRunning);
    }

    [Fact]
    public void Paused_peer_runs_nothing_and_answers_afterwards()
    {
        TestPeer shop = AddPeer("shop");
        TestPeer office = AddPeer("office").OnStart(peer =>
        {
            peer.ActorOf(Ticker("office"));
            peer.Mesh.Handle<int, int>("double", (number, _) => Task.FromResult(2 * number));
        });
        _world.Advance(5.5 * Second);
        _events.Clear();

        Task<int> reply;
        using (office.Pause())
        {
            reply = _world.Runtime.Begin(() => shop.Mesh.AskAsync<int>(To.Name("office"), "double", 21));
            _world.Advance(3 * Second);
            Assert.Empty(_events);
            Assert.False(reply.IsCompleted);
        }

        Assert.Equal(42, _world.Run(() => reply));
        Assert.Contains("office ticks", _events);
    }

    [Fact]
    public void World_ends_while_a_peer_is_paused()
    {
        TestWorld world = new(seed: 1);
        TestPeer peer = world.AddPeer("chain").OnStart(peer => peer.ActorOf(Ticker("shop")));
        _ = peer.Pause();
        world.Advance(Second);

        Assert.Null(Record.Exception(world.Dispose));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Service_opens_its_rooms_again_after_a_crash(bool isInside)
    {
        TestService service = _world.AddNamedService("api").OnStart(async service =>
        {
            service.ActorOf(Ticker("api"));
            await service.Registry.OpenAsync("lobby", new MeshOptions { NetworkName = "lobby", StatePath = "lobby" });
        });
        _world.Advance(1.5 * Second);
        PeerPigeon.Protocol.PeerId before = service.Peers[0].Id;
        void Restart()
        {
            service.Crash();
            service.Start();
        }

        if (isInside)
            _world.System.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, Restart);
        else
            Restart();
        _world.Advance(Second);

        Assert.Equal(before, Assert.Single(service.Peers).Id);
        Assert.Equal("api/lobby", service.Peers[0].Name);
        Assert.Equal(2, _events.Count(entry => entry == "api starts"));
        Assert.DoesNotContain("api stops", _events);
    }

    [Fact]
    public void Persistent_actor_recovers_its_snapshot_and_events_after_a_crash()
    {
        IActorRef counter = ActorRefs.Nobody;
        TestPeer shop = AddPeer("shop").OnStart(peer => counter = peer.ActorOf(Props.Create(() => new Counter(peer.Name))));
        int Add(int amount) => _world.Run(() => counter.Ask<int>(amount));
        Add(1);
        Add(2);
        Add(4);

        shop.Crash();
        shop.Start();

        Assert.Equal(15, Add(8));
    }

    private Props Ticker(string name) => Props.Create(() => new Ticking(name, _events, true));

    private TestPeer AddPeer(string name) => _world.AddPeer(options =>
    {
        options.NetworkName = "chain";
        options.AllowGlobalFallback = false;
        options.Name = name;
    });

    private sealed class Ticking(string name, List<string> events, bool hasChild) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart()
        {
            events.Add($"{name} starts");
            Timers.StartPeriodicTimer("tick", "tick", Second);
            if (hasChild)
                Context.ActorOf(Props.Create(() => new Ticking($"{name}'s child", events, false)));
        }

        protected override void OnReceive(object message) => events.Add($"{name} ticks");

        protected override void PostStop() => events.Add($"{name} stops");
    }

    private sealed class Closer : ReceiveActor
    {
        private readonly IActorRef _mediator;

        public Closer(IActorRef mediator, TimeProvider time)
        {
            _mediator = mediator;
            ReceiveAsync<string>(async _ =>
            {
                await Task.Delay(2 * Second, time);
                mediator.Tell(new MeshPubSub.Publish("till", "counted"));
            });
        }

        protected override void PostStop() => _mediator.Tell(new MeshPubSub.Publish("till", "closed"));
    }

    internal sealed class Counter : ReceivePersistentActor
    {
        private int _sum;

        public Counter(string id)
        {
            PersistenceId = id;
            Recover<SnapshotOffer>(offer => _sum = Convert.ToInt32(offer.Snapshot, System.Globalization.CultureInfo.InvariantCulture));
            Recover<int>(amount => _sum += amount);
            Command<SaveSnapshotSuccess>(_ => { });
            Command<int>(command => Persist(command, amount =>
            {
                _sum += amount;
                if (LastSequenceNr == 2)
                    SaveSnapshot(_sum);
                Sender.Tell(_sum);
            }));
        }

        public override string PersistenceId { get; }
    }
}
