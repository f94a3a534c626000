using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>A host starts and stops in the same way for every order of its registrations, and its mesh works before it runs.</summary>
public sealed class RegistrationOrderTests : IDisposable
{
    private static readonly CallOptions Patient = new() { Timeout = HangGuard };

    private static readonly string[][] Setups =
    [
        ["AddPeerPigeon(options)"], ["AddAkka"], ["AddPeerPigeon()", "AddAkka"], ["AddPeerPigeon()", "Akka.Hosting's AddAkka"],
        ["AddPeerPigeon()", "Akka.Hosting's AddAkka<T>"],
    ];

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-order-");
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(new());

    public static TheoryData<int> SetupNumbers => [.. Enumerable.Range(0, Setups.Length)];

    public void Dispose() => _state.Delete(recursive: true);

    [Theory, MemberData(nameof(SetupNumbers)), Trait("Category", "Long")]
    public Task Service_can_await_the_mesh_at_its_start_and_stop_in_every_order(int setup) => Parallel.ForEachAsync(
        Permutations([.. Setups[setup], "AddMeshHandler", "AddHostedService"]),
        new ParallelOptions { MaxDegreeOfParallelism = 6 },
        async (order, _) => await RunInOrderAsync(order));

    [Theory]
    [InlineData("AddHostedService", "AddMeshHandler", "AddPeerPigeon(options)")]
    [InlineData("AddHostedService", "AddPeerPigeon()", "Akka.Hosting's AddAkka", "AddMeshHandler")]
    [InlineData("AddHostedService", "AddPeerPigeon()", "Akka.Hosting's AddAkka<T>", "AddMeshHandler")]
    [Trait("Tier", "Commit")]
    public Task Service_that_is_registered_first_can_await_the_mesh(params string[] order) => RunInOrderAsync(order);

    [Fact]
    public async Task Call_before_the_host_runs_starts_the_mesh_but_not_the_actors()
    {
        var actorStarts = 0;
        _builder.Services.AddAkka("backend", akka => AddMesh(akka.WithActors((_, _) => actorStarts++)));
        using IHost host = _builder.Build();

        await Of(host).Storage.StoreDefaultAsync("vat", 19).WaitAsync(HangGuard);

        Assert.Equal(0, actorStarts);
        await host.StartAsync().WaitAsync(HangGuard);
        Assert.Equal((1, 19), (actorStarts, await Of(host).Storage.GetAsync<int>("vat")));
        await host.StopAsync().WaitAsync(HangGuard);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Calls_and_readers_that_begin_before_the_start_complete_after_it()
    {
        await using HostedNetwork network = await StartAsync();
        _builder.Services.AddAkka("backend", akka => AddMesh(akka, options => options.SignalingUrl = network.Hub));
        using IHost host = _builder.Build();
        IPeerPigeonMesh mesh = Of(host);
        Task<TopicMessage<int>> received = mesh.SubscribeAsync<int>("news").FirstAsync().AsTask();
        Task stored = mesh.Storage.StoreAsync("vat", 19, new() { Space = DocumentSpace.Shared });

        await host.StartAsync().WaitAsync(HangGuard);

        await stored.WaitAsync(HangGuard);
        await mesh.PublishAsync("news", 7);
        Assert.Equal(7, (await received.WaitAsync(HangGuard)).Value);
        await host.StopAsync().WaitAsync(HangGuard);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Handler_waits_for_the_host_when_a_call_has_started_the_mesh()
    {
        await using HostedNetwork network = await StartAsync();
        IPeerPigeonMesh shop = Of(await network.HostAsync(options => options.Name = "shop"));
        var isMigrated = false;
        _builder.Services
            .AddAkka("backend", akka => AddMesh(akka, options => (options.SignalingUrl, options.Name) = (network.Hub, "office")))
            .AddMeshHandler("sales", (TopicMessage<int> sale) => Volatile.Read(ref isMigrated));
        using IHost host = _builder.Build();
        await using IAsyncEnumerator<TopicMessage<int>> marker = Of(host).SubscribeAsync<int>("marker").GetAsyncEnumerator();
        await Of(host).Storage.StoreAsync("vat", 19, new() { Space = DocumentSpace.Shared }).WaitAsync(HangGuard);
        await UntilAsync(() => shop.FindMembers(To.Name("office")).Count + Of(host).FindMembers(To.Name("shop")).Count == 2);
        await Of(host).WaitUntilKnownAsync(To.Name("shop"));

        Task<bool> asked = shop.AskAsync<bool>(To.Name("office"), "sales", 1, Patient);
        await shop.PublishAsync("marker", 0);
        await marker.MoveNextAsync().AsTask().WaitAsync(HangGuard);
        Volatile.Write(ref isMigrated, true);
        await host.StartAsync().WaitAsync(HangGuard);

        Assert.True(await asked);
        await host.StopAsync().WaitAsync(HangGuard);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Host_that_never_runs_keeps_what_it_stored_and_releases_its_directory()
    {
        using (IHost host = BuildWithState())
            await Of(host).Storage.StoreAsync("vat", 19).WaitAsync(HangGuard);

        using IHost next = BuildWithState();
        Assert.Equal(19, await Of(next).Storage.GetAsync<int>("vat").WaitAsync(HangGuard));

        IHost BuildWithState()
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
            builder.Services.AddAkka("backend", akka => AddMesh(akka, options => options.StatePath = _state.FullName));
            return builder.Build();
        }
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Failure_of_an_early_start_reaches_the_call_and_the_host()
    {
        _builder.Services.AddAkka("backend", akka => AddMesh(akka.AddHocon("peerpigeon.outbox.age = soon", HoconAddMode.Prepend)));
        using IHost host = _builder.Build();

        Exception ofCall = await Assert.ThrowsAnyAsync<Exception>(() => Of(host).Storage.StoreAsync("vat", 19).WaitAsync(HangGuard));
        Exception ofHost = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync().WaitAsync(HangGuard));

        Assert.All([ofCall, ofHost], error => Assert.Contains("outbox.age", error.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Actors_start_at_the_position_of_AddAkka()
    {
        List<string> started = [];
        _builder.Services.AddPeerPigeon()
            .AddSingleton<IHostedService>(new DelegateService { OnStart = () => Task.Run(() => started.Add("earlier")) })
            .AddAkka("backend", akka => AddMesh(akka.WithActors((_, _) => started.Add("actors"))))
            .AddSingleton<IHostedService>(new DelegateService { OnStart = () => Task.Run(() => started.Add("later")) })
            .AddPeerPigeon();
        using IHost host = _builder.Build();

        await host.StartAsync().WaitAsync(HangGuard);

        Assert.Equal(["earlier", "actors", "later"], started);
        await host.StopAsync().WaitAsync(HangGuard);
    }

    private static async Task RunInOrderAsync(string[] order)
    {
        await using HostedNetwork network = await StartAsync();
        ConcurrentQueue<string> steps = [];
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        IServiceCollection services = builder.Services.Configure<MeshOptions>(options => options.SignalingUrl = network.Hub);
        builder.Configuration.AddInMemoryCollection(
            [new("PeerPigeon:NetworkName", "team"), new("PeerPigeon:Links", "direct"), new("PeerPigeon:AllowGlobalFallback", "false")]);
        foreach (string step in order)
        {
            _ = step switch
            {
                "AddPeerPigeon(options)" => services.AddPeerPigeon(builder.Configuration),
                "AddPeerPigeon()" => services.AddPeerPigeon(),
                "AddAkka" => services.AddAkka("backend", AddMesh),
                "Akka.Hosting's AddAkka" => AkkaHostingExtensions.AddAkka(services, "backend", AddMesh),
                "Akka.Hosting's AddAkka<T>" => AkkaHostingExtensions.AddAkka<OwnAkkaService>(services, "backend", (akka, _) => AddMesh(akka)),
                "AddMeshHandler" => services.AddMeshHandler("work", WorkAsync),
                _ => services.AddHostedService(provider => UseMesh(provider.GetRequiredService<IPeerPigeonMesh>())),
            };
        }

        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(HangGuard);
        await Of(host).PublishAsync("work", "publication");
        await UntilAsync(() => steps.Contains("publication"));
        await host.StopAsync().WaitAsync(HangGuard);

        string name = string.Join(", ", order);
        Assert.Equal([name, "request", "service started", "publication", "handler drained", "service stopped with 19"], [name, .. steps]);
        Assert.True(host.Services.GetRequiredService<ActorSystem>().WhenTerminated.IsCompleted, name);

        async Task WorkAsync(TopicMessage<string> message, IHostApplicationLifetime lifetime)
        {
            steps.Enqueue(message.Value);
            if (message.TimeLeft is not null)
                return;
            await Task.Delay(Timeout.Infinite, lifetime.ApplicationStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            steps.Enqueue("handler drained");
        }

        DelegateService UseMesh(IPeerPigeonMesh mesh) => new()
        {
            OnStart = async () =>
            {
                await mesh.Storage.StoreAsync("vat", 19, new() { Space = DocumentSpace.Shared });
                await mesh.AskAsync<string>(mesh.PeerId, "work", "request", Patient);
                steps.Enqueue("service started");
            },
            OnStop = async () => steps.Enqueue($"service stopped with {await mesh.Storage.GetAsync<int>("vat")}"),
        };
    }

    private static void AddMesh(AkkaConfigurationBuilder akka) => AddMesh(akka, _ => { });

    private static void AddMesh(AkkaConfigurationBuilder akka, Action<MeshOptions> configure) =>
        akka.AddHocon(Hocon.HoconConfig.Parse(Quiet), HoconAddMode.Prepend).WithPeerPigeon(options =>
        {
            (options.NetworkName, options.AllowGlobalFallback) = ("team", false);
            configure(options);
        });

    private static IEnumerable<string[]> Permutations(string[] steps) => steps.Length == 1
        ? [steps]
        : steps.SelectMany(first => Permutations([.. steps.Where(step => step != first)]).Select(rest => (string[])[first, .. rest]));

    private sealed class OwnAkkaService(
        AkkaConfigurationBuilder akka, IServiceProvider services, ILogger<AkkaHostedService> log, IHostApplicationLifetime lifetime)
        : AkkaHostedService(akka, services, log, lifetime);
}
