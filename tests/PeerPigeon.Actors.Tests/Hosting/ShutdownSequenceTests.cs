using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Common;
using PeerPigeon.Hocon;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>The mesh outlives everything else in a stopping host.</summary>
[Trait("Tier", "Commit")]
public sealed class ShutdownSequenceTests : IAsyncLifetime
{
    private readonly List<string> _steps = [];
    private HostedNetwork _network = null!;
    private IPeerPigeonMesh _office = null!;
    private IHost? _shop;

    private IPeerPigeonMesh Shop => Of(_shop!);

    public async Task InitializeAsync()
    {
        _network = await HostedNetwork.StartAsync();
        _office = Of(await _network.HostAsync(options => options.Name = "office"));
        _office.Handle<string, bool>("step", (step, _) =>
        {
            lock (_steps)
                _steps.Add(step);
            return Task.FromResult(true);
        });
    }

    public async Task DisposeAsync()
    {
        _shop?.Dispose();
        await _network.DisposeAsync();
    }

    [Fact]
    public async Task Services_and_phases_reach_the_mesh_in_their_usual_order()
    {
        string[] phases =
            [CoordinatedShutdown.PhaseBeforeServiceUnbind, CoordinatedShutdown.PhaseServiceStop, CoordinatedShutdown.PhaseBeforeActorSystemTerminate];
        ActorSystem system = await StartShopAsync(
            before: services => services.AddSingleton<IHostedService>(new OnStop(() => ReportAsync("earlier service"))),
            after: services => services.AddSingleton<IHostedService>(new OnStop(() => ReportAsync("later service"))));
        foreach (string phase in phases)
            CoordinatedShutdown.Get(system).AddTask(phase, "report", () => ReportAsync(phase));

        await _shop!.StopAsync().WaitAsync(HangGuard);

        Assert.Equal(["later service", .. phases, "earlier service"], _steps);
        Assert.True(system.WhenTerminated.IsCompleted);
        Assert.Equal(MeshErrors.NotConnected, (await Assert.ThrowsAsync<MeshException>(() => ReportAsync("too late"))).Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Actor_can_publish_and_send_from_PostStop(bool stopsHost)
    {
        await using IAsyncEnumerator<TopicMessage<string>> topic = _office.SubscribeAsync<string>("farewell").GetAsyncEnumerator();
        Task<MeshMessage> direct = Next<MeshMessage>(handler => _office.MessageReceived += handler);
        ActorSystem system = await StartShopAsync();
        IActorRef mediator = MeshPubSub.Get(system).Mediator;
        Action lastWords = () =>
        {
            mediator.Tell(new MeshPubSub.Publish("farewell", "published"));
            _ = Shop.SendDirectMessageAsync(_office.PeerId, "sent");
        };
        system.ActorOf(Props.Create(() => new OnPostStop(lastWords)));

        await (stopsHost ? _shop!.StopAsync() : system.Terminate()).WaitAsync(HangGuard);

        Assert.True(await topic.MoveNextAsync().AsTask().WaitAsync(HangGuard));
        Assert.Equal("published", topic.Current.Value);
        Assert.Equal("sent", (string?)(await direct.WaitAsync(HangGuard)).Content);
    }

    [Fact]
    public async Task Running_handler_finishes_with_its_calls_before_any_service_stops()
    {
        TaskCompletionSource running = new(), stopping = new();
        await StartShopAsync(after: services => services.AddSingleton<IHostedService>(new OnStop(() => ReportAsync("service"))));
        _shop!.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(stopping.SetResult);
        _office.Handle<int, int>("charge", async (amount, _) =>
        {
            running.SetResult();
            await stopping.Task;
            // Outlasts the grace period, which a real host measures in real time.
            await Task.Delay(CallLimits.GracePeriod * 1.5, TimeProvider.System, CancellationToken.None);
            return amount;
        });
        Shop.Handle<int, int>("order", async (amount, cancel) =>
        {
            int charged = await Shop.AskAsync<int>(To.Name("office"), "charge", amount, cancellationToken: cancel);
            await Shop.Storage.StoreAsync("order", charged, new() { Space = DocumentSpace.Shared }, cancel);
            await Shop.Dht.PutAsync("order", charged, cancellationToken: cancel);
            await Shop.SendDirectMessageAsync(_office.PeerId, charged, cancellationToken: cancel);
            await ReportAsync("handler");
            return charged;
        });
        Task<int> order = AskShopAsync("order");
        await running.Task.WaitAsync(HangGuard);

        await _shop.StopAsync().WaitAsync(HangGuard);

        Assert.Equal(7, await order);
        Assert.Equal(["handler", "service"], _steps);
    }

    [Fact]
    public async Task Timeout_of_the_host_ends_a_stuck_handler_and_a_service_that_waits_for_a_call()
    {
        TaskCompletionSource running = new(), never = new();
        Task call = Task.CompletedTask;
        await StartShopAsync(before: services => services.AddSingleton<IHostedService>(new OnStop(() => Task.WhenAny(call))));
        Shop.Handle<int, int>("stuck", async (number, _) =>
        {
            running.SetResult();
            await never.Task;
            return number;
        });
        _ = AskShopAsync("stuck");
        await running.Task.WaitAsync(HangGuard);
        await Shop.Storage.StoreAsync("unsaved", 1, new StoreOptions { Space = DocumentSpace.Shared });
        call = Shop.Storage.WaitForCopiesAsync(members: 100, TimeSpan.FromHours(1));
        Task<PeerUnlinked> left = Next<PeerUnlinked>(handler => _office.PeerDisconnected += handler);

        await _shop!.StopAsync(new CancellationToken(canceled: true)).WaitAsync(HangGuard);

        await left.WaitAsync(HangGuard);
        Assert.Equal(MeshErrors.NotConnected, (await Assert.ThrowsAsync<MeshException>(() => call)).Code);
        never.SetResult();
    }

    [Fact]
    public async Task Service_may_terminate_the_actor_system_itself()
    {
        ActorSystem system = null!;
        system = await StartShopAsync(after: services => services.AddSingleton<IHostedService>(new OnStop(async () =>
        {
            _ = system.Terminate();
            await system.WhenTerminated;
        })));

        await _shop!.StopAsync().WaitAsync(HangGuard);

        Assert.False(Shop.GetStatus().IsActive);
    }

    [Fact]
    public async Task Akka_message_serialization_check_is_refused_with_the_setting_name()
    {
        ConfigurationException error =
            await Assert.ThrowsAsync<ConfigurationException>(() => StartShopAsync(hocon: "akka.actor.serialize-messages = on"));

        Assert.Contains("akka.actor.serialize-messages", error.Message, StringComparison.Ordinal);
    }

    private async Task<Done> ReportAsync(string step)
    {
        await Shop.AskAsync<bool>(To.Name("office"), "step", step);
        return Done.Instance;
    }

    // The office may not have received the announcement of a new handler yet.
    private async Task<int> AskShopAsync(string topic)
    {
        while (true)
        {
            try
            {
                return await _office.AskAsync<int>(Shop.PeerId, topic, 7, new CallOptions { Timeout = HangGuard });
            }
            catch (MeshException error) when (error.Code == MeshErrors.NoHandler)
            {
                // Polls until the handler's announcement has arrived.
                await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
            }
        }
    }

    private async Task<ActorSystem> StartShopAsync(
        Action<IServiceCollection>? before = null, Action<IServiceCollection>? after = null, string hocon = "")
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = HangGuard * 5);
        before?.Invoke(builder.Services);
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon(HoconConfig.Parse($"{Quiet}\n{hocon}"), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.SignalingUrl) = ("team", false, _network.Hub)));
        after?.Invoke(builder.Services);
        await (_shop = builder.Build()).StartAsync();
        await Shop.AskAsync<bool>(To.Name("office"), "step", "started", new CallOptions { Timeout = HangGuard });
        _steps.Clear();
        return _shop.Services.GetRequiredService<ActorSystem>();
    }

    private sealed class OnStop(Func<Task> run) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => run();
    }

    private sealed class OnPostStop(Action run) : UntypedActor
    {
        protected override void OnReceive(object message) => Unhandled(message);

        protected override void PostStop() => run();
    }
}
