using System.ComponentModel.DataAnnotations;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Newtonsoft.Json.Linq;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Actors.Tests;

/// <summary>Meshes in hosts, over real sockets on loopback.</summary>
public sealed class HostedMeshTests : IAsyncLifetime
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    // The documented limit is five seconds; a busy machine gets three times as long.
    private static readonly TimeSpan StopsWithin = TimeSpan.FromSeconds(15);

    private readonly List<IHost> _hosts = [];
    private HubServer _hub = null!;

    public async Task InitializeAsync() => _hub = await HubServer.StartAsync(new()
    {
        Urls = ["http://127.0.0.1:0"],
        Config = HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"),
    });

    public async Task DisposeAsync()
    {
        foreach (IHost host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        await _hub.DisposeAsync();
    }

    [Fact]
    public async Task Two_hosts_of_one_network_chat_both_ways()
    {
        IPeerPigeonMesh one = (await StartAsync("team-alpha")).Services.GetRequiredService<IPeerPigeonMesh>();
        Task linked = Linked(one);
        IPeerPigeonMesh other = (await StartAsync("team-alpha")).Services.GetRequiredService<IPeerPigeonMesh>();
        Task<MeshMessage> atOne = Message(one), atOther = Message(other);
        await linked.WaitAsync(HangGuard);

        await one.SendMessageAsync("hello").WaitAsync(HangGuard);
        await other.SendMessageAsync("hello yourself").WaitAsync(HangGuard);

        MeshMessage heard = await atOther.WaitAsync(HangGuard), answer = await atOne.WaitAsync(HangGuard);
        Assert.Equal((one.PeerId, "hello", true, 0), (heard.From, (string?)heard.Content, heard.Verified, heard.Hops));
        Assert.Equal((other.PeerId, "hello yourself", true), (answer.From, (string?)answer.Content, answer.Verified));

        SentDirectMessage direct = await one.SendDirectMessageAsync(other.PeerId, new JObject { ["a"] = 1 }).WaitAsync(HangGuard);
        Assert.True(direct.Acknowledged);
    }

    [Fact]
    public async Task Stopping_host_sends_goodbye_and_stops_in_time()
    {
        IPeerPigeonMesh one = (await StartAsync("team-alpha")).Services.GetRequiredService<IPeerPigeonMesh>();
        Task linked = Linked(one);
        IHost leaving = await StartAsync("team-alpha", connect: false);
        IPeerPigeonMesh other = leaving.Services.GetRequiredService<IPeerPigeonMesh>();
        Task linkedThere = Linked(other);
        await other.ConnectAsync();
        await Task.WhenAll(linked, linkedThere).WaitAsync(HangGuard);
        var gone = new TaskCompletionSource<PeerUnlinked>(TaskCreationOptions.RunContinuationsAsynchronously);
        one.PeerDisconnected += (_, unlinked) => gone.TrySetResult(unlinked);

        await leaving.StopAsync().WaitAsync(StopsWithin);

        Assert.Equal("left network", (await gone.Task.WaitAsync(HangGuard)).Reason);
        Assert.Equal(0, one.GetStatus().ConnectedCount);
    }

    [Fact]
    public async Task Several_meshes_of_a_host_are_found_by_their_names()
    {
        IHost host = Build(akka => akka
            .WithPeerPigeon("alpha", mesh => mesh.NetworkName = "team-alpha")
            .WithPeerPigeon("beta", mesh => mesh.NetworkName = "team-beta"));
        await StartAsync(host);

        var alpha = host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("alpha");
        var beta = host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("beta");

        Assert.Equal(("team-alpha", "team-beta"), (alpha.NetworkName.Value, beta.NetworkName.Value));
        Assert.NotEqual(alpha.PeerId, beta.PeerId);
        var missing = Assert.Throws<InvalidOperationException>(() => host.Services.GetRequiredService<IPeerPigeonMesh>());
        Assert.Contains("WithPeerPigeon", missing.Message, StringComparison.Ordinal);
    }

    // C# picks an overload by the form of the lambda, and every form must resolve to one that registers the mesh.
    public static TheoryData<string, Action<IServiceCollection>> Spellings => new()
    {
        { "expression", services => services.AddAkka("one", akka => akka.WithPeerPigeon(mesh => mesh.AutoConnect = false)) },
        { "statement", services => services.AddAkka("one", akka => { akka.WithPeerPigeon(mesh => { mesh.AutoConnect = false; }); }) },
        { "expression with services", services => services.AddAkka("one", (akka, _) => akka.WithPeerPigeon(mesh => mesh.AutoConnect = false)) },
        { "statement with services", services => services.AddAkka("one", (akka, _) => { akka.WithPeerPigeon(mesh => { mesh.AutoConnect = false; }); }) },
        { "method", services => services.AddAkka("one", Configure) },
        { "Akka.Hosting's own", services => AkkaHostingExtensions.AddAkka(services, "one", akka => akka.WithPeerPigeon(
            mesh => mesh.AutoConnect = false)).AddPeerPigeon() },
    };

    [Theory, MemberData(nameof(Spellings))]
    public async Task Mesh_is_registered_as_a_service_for_every_way_of_adding_the_actor_system(string spelling, Action<IServiceCollection> add)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        add(builder.Services);
        using IHost host = builder.Build();

        IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();

        await host.StartAsync().WaitAsync(HangGuard);
        Assert.False(mesh.GetStatus().Connected, spelling);
        // The host handles process signals and stops its services in order.
        Assert.False(
            host.Services.GetRequiredService<Akka.Actor.ActorSystem>().Settings.Config.GetBoolean(
                "akka.coordinated-shutdown.run-by-clr-shutdown-hook", true));
        await host.StopAsync().WaitAsync(HangGuard);
    }

    [Fact]
    public void Resolving_the_mesh_without_WithPeerPigeon_explains_what_is_missing()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("one", akka => akka.AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend)).AddSingleton<MeshConsumer>();
        using IHost host = builder.Build();

        Assert.Contains(
            "WithPeerPigeon", Assert.Throws<InvalidOperationException>(() => host.Services.GetRequiredService<MeshConsumer>()).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Resolving_the_mesh_during_its_registration_gives_a_clear_error()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSingleton<MeshConsumer>().AddAkka("one", (akka, services) =>
        {
            akka.WithPeerPigeon(_ => { });
            services.GetRequiredService<MeshConsumer>();
        });
        using IHost host = builder.Build();

        Assert.Contains(
            "circular dependency",
            Assert.Throws<InvalidOperationException>(() => host.Services.GetRequiredService<MeshConsumer>()).Message, StringComparison.Ordinal);
    }

    private sealed class MeshConsumer(IPeerPigeonMesh mesh)
    {
        public IPeerPigeonMesh Mesh => mesh;
    }

    private static void Configure(AkkaConfigurationBuilder akka) => akka.WithPeerPigeon(mesh => mesh.AutoConnect = false);

    [Fact]
    public async Task Two_meshes_of_one_name_are_an_error()
    {
        using IHost host = Build(akka => akka.WithPeerPigeon(_ => { }).WithPeerPigeon(_ => { }));

        Assert.Contains(
            "name the others", (await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a:b", null, 3, "NetworkName")]
    [InlineData("pigeonhub-mesh", null, 3, "reserved")]
    [InlineData("team", "xyz", 3, "xyz")]
    [InlineData("team", null, 51, "MaxPeers")]
    [InlineData("team", null, 1, "MinPeers (2)")]
    public async Task Invalid_option_is_named_in_the_error(string network, string? peerId, int maxPeers, string named)
    {
        using IHost host = Build(akka => akka.WithPeerPigeon(mesh =>
        {
            mesh.NetworkName = network;
            mesh.PeerId = peerId;
            mesh.MaxPeers = maxPeers;
        }));

        Assert.Contains(
            named, Assert.Throws<ValidationException>(() => host.Services.GetService<IPeerPigeonMesh>()).Message, StringComparison.Ordinal);
        Assert.Contains(named, (await Assert.ThrowsAsync<ValidationException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
    }

    private static Task Linked(IPeerPigeonMesh mesh)
    {
        var linked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        mesh.PeerConnected += (_, _) => linked.TrySetResult();
        return linked.Task;
    }

    private static Task<MeshMessage> Message(IPeerPigeonMesh mesh)
    {
        var heard = new TaskCompletionSource<MeshMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        mesh.MessageReceived += (_, message) => heard.TrySetResult(message);
        return heard.Task;
    }

    private Task<IHost> StartAsync(string network, bool connect = true) => StartAsync(Build(akka => akka.WithPeerPigeon(mesh =>
    {
        mesh.NetworkName = network;
        mesh.AutoConnect = connect;
        mesh.SignalingUrl = new(_hub.Urls[0]);
    })));

    private async Task<IHost> StartAsync(IHost host)
    {
        await host.StartAsync().WaitAsync(HangGuard);
        _hosts.Add(host);
        return host;
    }

    private static IHost Build(Action<AkkaConfigurationBuilder> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("backend", akka =>
        {
            akka.AddHocon(HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"), HoconAddMode.Prepend);
            configure(akka);
        });
        return builder.Build();
    }
}
