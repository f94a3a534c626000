using System.Diagnostics.Tracing;
using Akka.Actor;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests.Deterministic;

/// <summary>What a world does with the tasks of the user's code: their continuations and their exceptions.</summary>
public sealed class TaskTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Plain_PipeTo_stays_in_the_world(bool isDebugging)
    {
        using TaskEvents? wrapsContinuations = isDebugging ? new TaskEvents() : null;
        using TestWorld world = NewWorld();
        TestPeer office = AddPeer(world, "office");
        TestPeer shop = AddPeer(world, "shop");
        office.Mesh.Handle<int, int>("double", (number, _) => Task.FromResult(2 * number));
        world.Advance(5 * Second);
        IPeerPigeonMesh mesh = shop.Mesh;
        TestService service = world.AddService();
        Func<Task>[] calls =
        [
            () => mesh.AskAsync<int>(To.Name("office"), "double", 21),
            () => mesh.AskAsync<int>(To.Name("office"), "unknown", 21),
            () => mesh.PublishAsync("prices", 1),
            () => mesh.EnqueueAsync(To.Name("office"), "double", 1, 60 * Second),
            () => mesh.SendMessageAsync("hello"),
            () => mesh.SendDirectMessageAsync(office.Id, "hello"),
            () => mesh.SendBinaryAsync(office.Id, new byte[10]),
            () => mesh.Dht.PutAsync("key", 1),
            () => mesh.Dht.GetAsync("key"),
            () => mesh.Storage.StoreAsync("price", 1, new() { Space = DocumentSpace.Shared }),
            () => mesh.Storage.GetAsync("price"),
            () => mesh.WaitUntilKnownAsync(To.Name("office")),
            () => mesh.Storage.Counter("sales").GetAsync(),
            () => mesh.Storage.WaitUntilCaughtUpAsync(Second),
            () => service.Registry.OpenAsync("lobby", new MeshOptions()),
            () => service.Registry.Rooms[0].DisposeAsync().AsTask(),
            () => OwnMethodAsync(mesh),
            () => mesh.DisconnectAsync(),
            () => mesh.ConnectAsync(),
        ];
        List<int> threads = [];
        IActorRef actor = shop.ActorOf(Props.Create(() => new Piper(threads)));

        foreach (Func<Task> call in calls)
        {
            int before = threads.Count;
            actor.Tell(call);
            world.WaitUntil(() => threads.Count > before);
        }

        Assert.All(threads, thread => Assert.Equal(Environment.CurrentManagedThreadId, thread));

        static async Task OwnMethodAsync(IPeerPigeonMesh mesh)
        {
            await mesh.SendMessageAsync("first").ConfigureAwait(false);
            await mesh.SendMessageAsync("second").ConfigureAwait(false);
        }
    }

    [Fact]
    public void Unobserved_exception_of_background_work_fails_the_disposal()
    {
        TestWorld world = NewWorld();
        _ = BeginToFail(AddPeer(world, "shop"));
        world.Advance(5 * Second);

        InvalidOperationException failure = Assert.Throws<InvalidOperationException>(world.Dispose);

        Assert.Contains("background work of shop failed (seed 3)", failure.Message, StringComparison.Ordinal);
        Assert.IsType<InvalidDataException>(failure.InnerException);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ignored_call_fails_the_test_unless_its_exception_is_allowed(bool isAllowed)
    {
        TestWorld world = NewWorld();
        if (isAllowed)
            world.AllowException<MeshException>();
        TestPeer shop = AddPeer(world, "shop");
        Task call = shop.Begin(() => shop.Mesh.AskAsync<int>(To.Name("office"), "stock", 1));
        world.WaitUntil(() => call.IsFaulted);

        Assert.Equal(!isAllowed, Record.Exception(world.Dispose) is { InnerException: MeshException });
    }

    [Fact]
    public void Timeout_names_the_background_work_that_has_failed_before_it()
    {
        using TestWorld world = NewWorld();
        _ = BeginToFail(AddPeer(world, "shop"));

        TimeoutException failure = Assert.Throws<TimeoutException>(() => world.WaitUntil(() => false, 5 * Second));

        Assert.Contains("the stock is negative", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Observed_exception_and_the_end_of_a_stopping_peer_fail_nothing()
    {
        TestWorld world = NewWorld();
        TestPeer shop = AddPeer(world, "shop");
        Task observed = BeginToFail(shop);
        IPeerPigeonMesh mesh = shop.Mesh;
        _ = shop.Begin(async () =>
        {
            await foreach (TopicMessage<int> price in mesh.SubscribeAsync<int>("prices"))
                Assert.Fail($"nobody has published {price}");
            await mesh.SendMessageAsync("too late");
        });
        Task cancelled = world.Begin(() => Task.Delay(Second, world.Time, new CancellationToken(canceled: true)));
        world.Advance(5 * Second);
        Assert.Throws<InvalidDataException>(() => world.Run(() => observed));
        shop.Leave();

        Assert.Null(Record.Exception(world.Dispose));
        Assert.True(cancelled.IsCanceled);
    }

    [Fact]
    public void Ask_with_a_token_of_the_peers_clock_times_out_in_virtual_time()
    {
        using TestWorld world = NewWorld();
        TestPeer shop = AddPeer(world, "shop");
        IActorRef silent = shop.ActorOf(Props.Create(() => new Piper(new List<int>())));
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(3), shop.Time);
        DateTimeOffset start = world.Time.GetUtcNow();

        Assert.ThrowsAny<OperationCanceledException>(() => world.Run(() => silent.Ask("anyone?", limit.Token)));

        Assert.Equal(TimeSpan.FromMinutes(3), world.Time.GetUtcNow() - start);
    }

    private static TestWorld NewWorld() => new(seed: 3, "akka.loglevel = ERROR");

    private static TestPeer AddPeer(TestWorld world, string name) => world.AddPeer(options =>
    {
        options.NetworkName = "chain";
        options.AllowGlobalFallback = false;
        options.Name = name;
        options.StatePath = name;
    });

    private static Task BeginToFail(TestPeer peer) => peer.Begin(async () =>
    {
        await Task.Delay(Second, peer.Time);
        throw new InvalidDataException("the stock is negative");
    });

    private sealed class Piper : ReceiveActor
    {
        public Piper(List<int> threads)
        {
            Receive<Func<Task>>(call => call().PipeTo(Self, success: Note, failure: _ => Note()));
            Receive<int>(threads.Add);
        }

        private static object Note() => Environment.CurrentManagedThreadId;
    }

    // With these events on, .NET wraps every continuation as it does under a debugger.
    private sealed class TaskEvents : EventListener
    {
        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "System.Threading.Tasks.TplEventSource")
                EnableEvents(eventSource, EventLevel.Critical);
        }
    }
}
