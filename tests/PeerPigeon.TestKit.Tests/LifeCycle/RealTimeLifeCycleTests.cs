using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests.LifeCycle;

public sealed class RealTimeLifeCycleTests : LifeCycleTests, IAsyncLifetime
{
    private readonly RealTimeWorld _world = new();

    protected override TestHub Hub => _world.Hub;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    protected override TestHub AddHub(string name) => _world.AddHub(name);

    protected override IPeer CreatePeer(string name, Action<MeshOptions> configure) => new Peer(_world.AddMachine(name), options =>
    {
        configure(options);
        if (options.SignalingUrls.Count == 0)
            options.SignalingUrl = Hub.Address;
    });

    protected override Task<T> Begin<T>(Func<Task<T>> call) => call();

    protected override Task WaitUntilAsync(Func<bool> isSo) => _world.WaitUntilAsync(isSo);

    private sealed class Peer(TestMachine machine, Action<MeshOptions> configure) : IPeer
    {
        public IPeerPigeonMesh Mesh => machine.Mesh;

        public IActorRef Mediator => MeshPubSub.Get(machine.Services.GetRequiredService<ActorSystem>()).Mediator;

        public TimeProvider Time => machine.Time;

        public Task StartAsync()
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
            machine.Attach(builder);
            builder.Services.AddPeerPigeon(configure);
            return builder.Build().StartAsync();
        }

        public Task StopAsync() => machine.StopAsync();
    }
}
