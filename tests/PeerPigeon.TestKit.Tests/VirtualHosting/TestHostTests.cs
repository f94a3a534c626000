using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests.VirtualHosting;

public sealed class TestHostTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(null)]
    [InlineData("state")]
    public void Handler_answers_after_a_crash_and_only_a_state_directory_keeps_the_id(string? statePath)
    {
        using TestWorld world = new(seed: 1);
        TestHost office = world.AddHost("office", builder => builder.Services
            .AddPeerPigeon(options => Configure(options, statePath))
            .AddMeshHandler("greet", (TopicMessage<string> name) => $"Hello {name.Value}"));
        TestPeer shop = world.AddPeer("chain");
        string first = office.Peers.Single().Id.ToString();

        office.Crash();
        Assert.False(office.IsRunning);
        Assert.Equal([shop], world.Peers);
        office.Start();
        world.Advance(Minute);

        Assert.Equal("Hello anna", world.Run(() => shop.Mesh.AskAsync<string>(To.Any, "greet", "anna")));
        Assert.Equal(statePath is not null, office.Peers.Single().Id.ToString() == first);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Background_service_follows_virtual_time_and_pauses_and_only_a_clean_stop_runs_its_end(bool crashes)
    {
        using TestWorld world = new(seed: 2);
        int ticks = 0, ends = 0;
        TestHost host = world.AddHost("worker", builder => AddWork(builder, async (time, stop) =>
        {
            using PeriodicTimer timer = new(Minute, time);
            try
            {
                while (await timer.WaitForNextTickAsync(stop))
                    ticks++;
            }
            finally
            {
                ends++;
            }
        }));

        world.Advance(Minute * 10.5);
        using (host.Pause())
        {
            world.Advance(Minute * 5);
            Assert.Equal(10, ticks);
        }

        End(host, crashes);
        int atEnd = ticks;
        world.Advance(Minute * 5);

        Assert.Equal(atEnd, ticks);
        Assert.Equal(crashes ? 0 : 1, ends);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_host_has_its_own_actor_system_and_registry(bool crashes)
    {
        using TestWorld world = new(seed: 3);
        List<string> events = [];
        TestHost AddReplica(string name) => world.AddHost(name, builder => builder.Services.AddAkka("shop", akka => akka
            .WithPeerPigeon(options => Configure(options, statePath: null))
            .WithActors((system, registry) => registry.Register<Ticker>(system.ActorOf(Props.Create(() => new Ticker(name, events)), "ticker")))));
        TestHost east = AddReplica("east");
        TestHost west = AddReplica("west");
        world.Advance(Minute * 1.5);
        Assert.Single(west.Peers[0].Mesh.GetPeers());

        End(east, crashes);
        world.Advance(Minute);

        Assert.Equal(crashes ? ["east", "west", "west"] : ["east", "west", "east stops", "west"], events);
        Assert.Equal("ticker", west.Services.GetRequiredService<IRequiredActor<Ticker>>().ActorRef.Path.Name);
    }

    [Fact]
    public void Rooms_open_without_an_actor_system_and_leave_the_world_when_they_close()
    {
        using TestWorld world = new(seed: 4);
        TestHost host = world.AddHost("lobby", builder => builder.Services.AddPeerPigeon());
        MeshRegistry rooms = host.Services.GetRequiredService<MeshRegistry>();
        TestPeer guest = world.AddPeer("blue");

        world.Run(() => host.Begin(_ => rooms.OpenAsync("blue", new MeshOptions { StatePath = "blue" })));
        world.WaitUntil(() => guest.Mesh.GetPeers().Count == 1);
        Assert.Equal("lobby/blue", host.Peers.Single().Name);

        Assert.True(world.Run(() => rooms.DeleteAsync("blue")));
        Assert.Empty(host.Peers);
    }

    [Theory]
    [InlineData(0.001)]
    [InlineData(1)]
    public void Failed_background_service_stops_its_host_and_fails_the_test(double minutes)
    {
        TestWorld world = new(seed: 5, "akka.loglevel = OFF");
        TestHost host = world.AddHost("worker", builder => AddWork(builder, async (time, stop) =>
        {
            await Task.Delay(Minute * minutes, time, stop);      // fails after the start, in virtual time
            throw new IOException("busy");
        }));

        world.Advance(Minute * 2);

        Assert.False(host.IsRunning);
        Assert.StartsWith(
            "the background service Work of worker failed", Assert.Throws<InvalidOperationException>(world.Dispose).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Service_that_ignores_the_stop_ends_at_the_virtual_timeout()
    {
        using TestWorld world = new(seed: 6);
        TestHost host = world.AddHost("worker", builder => AddWork(builder, (_, _) => new TaskCompletionSource().Task));
        DateTimeOffset began = world.Time.GetUtcNow();

        host.Leave();

        Assert.InRange((world.Time.GetUtcNow() - began).TotalSeconds, 30, 31);
    }

    [Fact]
    public void Clean_stop_finishes_the_work_that_has_begun()
    {
        using TestWorld world = new(seed: 7);
        TestHost host = world.AddHost("web", _ => { });
        Task request = host.Begin(async services =>
        {
            // The request is still running, in virtual time, when the stop begins.
            await Task.Delay(TimeSpan.FromSeconds(5), services.GetRequiredService<TimeProvider>());
            services.GetRequiredService<IHostEnvironment>();      // throws if the host has been disposed
        });

        host.Leave();

        Assert.True(request.IsCompletedSuccessfully);
    }

    [Fact]
    public void Start_passes_on_its_exception_and_refuses_remoting()
    {
        using TestWorld world = new(seed: 8);

        NotSupportedException error = Assert.Throws<NotSupportedException>(() => world.AddHost(
            "node", builder => builder.Services.AddAkka("node", akka => akka.AddHocon(Hocon.HoconConfig.Parse("akka.remote.port = 0"), default))));

        Assert.Contains("RealTimeWorld", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Host_whose_start_fails_ends_with_its_actor_system()
    {
        using TestWorld world = new(seed: 10, "akka.loglevel = OFF");

        Assert.Throws<IOException>(() => world.AddHost("shop", builder => builder.Services
            .AddHostedService<FailingStart>()
            .AddPeerPigeon(options => Configure(options, statePath: null))));
        world.Advance(Minute);

        Assert.Empty(world.Peers);
    }

    [Fact]
    public void Settings_of_the_world_apply_to_a_host()
    {
        using TestWorld world = new(seed: 9, "peerpigeon.fallback.delay = 4 m");
        TestHost host = world.AddHost("office", builder => builder.Services.AddPeerPigeon(options => Configure(options, statePath: null)));

        world.Advance(Minute * 3);
        Assert.False(host.Peers[0].Mesh.IsUsingGlobalFallback);
        world.WaitUntil(() => host.Peers[0].Mesh.IsUsingGlobalFallback);
    }

    private static void End(TestHost host, bool crashes)
    {
        if (crashes)
            host.Crash();
        else
            host.Leave();
    }

    private static void Configure(MeshOptions options, string? statePath)
    {
        options.SignalingUrl = new Uri("wss://hub.example.com");
        options.NetworkName = "chain";
        options.StatePath = statePath;
    }

    private static void AddWork(HostApplicationBuilder builder, Func<TimeProvider, CancellationToken, Task> work) =>
        builder.Services.AddHostedService(services => new Work(services.GetRequiredService<TimeProvider>(), work));

    private sealed class Work(TimeProvider time, Func<TimeProvider, CancellationToken, Task> work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(time, stoppingToken);
    }

    private sealed class FailingStart : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new IOException("no migration");

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Ticker(string name, List<string> events) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartPeriodicTimer("tick", "tick", name == "east" ? Minute : Minute * 1.1);

        protected override void OnReceive(object message) => events.Add(name);

        protected override void PostStop() => events.Add($"{name} stops");
    }
}
