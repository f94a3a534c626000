using Akka.Actor;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests.LifeCycle;

public sealed class VirtualLifeCycleTests : LifeCycleTests, IDisposable
{
    private static readonly TimeSpan DiskLatency = TimeSpan.FromMilliseconds(20);

    private readonly TestWorld _world = new(Seeds.Of(3), "akka.loglevel = ERROR");

    protected override TestHub Hub => _world.Hub;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void State_path_creates_no_directory()
    {
        string path = $"state-of-{nameof(VirtualLifeCycleTests)}";
        TestPeer shop = _world.AddPeer(options => options.StatePath = path);

        _world.Run(() => shop.Mesh.Storage.StoreAsync("stock", 1));
        shop.Leave();

        Assert.False(Path.Exists(path));
    }

    [Fact]
    public void Peer_without_a_state_directory_loses_its_id_and_its_fallback_choice()
    {
        TestPeer shop = _world.AddPeer("chain");
        Protocol.PeerId id = shop.Id;
        shop.Mesh.SetAllowGlobalFallback(false);

        shop.Leave();
        shop.Start();

        Assert.NotEqual(id, shop.Id);
        Assert.True(shop.Mesh.GetStatus().AllowGlobalFallback);
    }

    // The last message is handled while the commit of the first is still in progress, so only the stop can commit it.
    [Fact]
    public void Clean_stop_commits_handled_messages_to_a_slow_disk()
    {
        TestPeer shop = _world.AddPeer(options => options.StatePath = "state");
        foreach (int order in Enumerable.Range(1, 3))
            _world.Run(() => shop.Mesh.EnqueueAsync(shop.Id, "orders", order, TimeSpan.FromHours(1)));
        shop.State!.Disk.Latency = TimeSpan.FromMilliseconds(500);
        List<int> begun = [];
        HandleOrders();
        _world.WaitUntil(() => begun.Count == 3);

        shop.Leave();
        shop.Start();
        HandleOrders();
        _world.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal([1, 2, 3], begun);

        void HandleOrders() => shop.Mesh.Handle<int, int>("orders", async (order, cancel) =>
        {
            begun.Add(order);
            await Task.Delay(TimeSpan.FromMilliseconds(100), shop.Time, cancel);      // virtual time
            return order;
        });
    }

    protected override TestHub AddHub(string name) => _world.AddHub(name);

    protected override IPeer CreatePeer(string name, Action<MeshOptions> configure) => new Peer(_world, configure);

    protected override Task<T> Begin<T>(Func<Task<T>> call) => _world.Runtime.Begin(call);

    protected override Task WaitUntilAsync(Func<bool> isSo)
    {
        _world.WaitUntil(isSo);
        return Task.CompletedTask;
    }

    private sealed class Peer(TestWorld world, Action<MeshOptions> configure) : IPeer
    {
        private TestPeer? _peer;

        public IPeerPigeonMesh Mesh => _peer!.Mesh;

        public IActorRef Mediator => _peer!.PubSub.Mediator;

        public TimeProvider Time => _peer!.Time;

        public Task StartAsync()
        {
            _peer ??= world.AddPeer(configure);
            _peer.State!.Disk.Latency = DiskLatency;
            _peer.Start();
            return Task.CompletedTask;
        }

        public Task StopAsync()
        {
            _peer!.Leave();
            return Task.CompletedTask;
        }
    }
}
