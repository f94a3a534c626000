using Akka.Actor;
using Akka.Hosting;
using Akka.Remote;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.PubSub;
using PeerPigeon.Hub;
using PeerPigeon.Remote;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>The base of tests with Akka.Remote between real hosts on loopback. Each host has an actor <c>/user/echo</c>.</summary>
public abstract class RemotingFixture : IAsyncLifetime
{
    private protected const string Tcp = "akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }";

    // Only a hang takes this long.
    private protected static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);
    private static readonly string Key = NetworkKey.Create(new Random(1)).ToText();

    private readonly List<IHost> _hosts = [];
    private HubServer _hub = null!;

    public async Task InitializeAsync() => _hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });

    public virtual async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
        await _hub.DisposeAsync();
    }

    // Polls, because real hosts raise no event for these conditions. The guard only ends a hang.
    private protected static async Task UntilAsync(Func<bool> isSo)
    {
        using var guard = new CancellationTokenSource(HangGuard, TimeProvider.System);
        while (!isSo())
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, guard.Token);
    }

    private protected async Task<Node> StartAsync(
        Action<MeshOptions>? configure = null, Action<MeshRemotingOptions>? remoting = null, string before = "",
        Action<AkkaConfigurationBuilder>? after = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPeerPigeon().AddAkka("app", akka =>
        {
            akka.AddHocon($"akka.loglevel = OFF\npeerpigeon.links = [direct]\n{before}", HoconAddMode.Prepend)
                .WithPeerPigeon(mesh =>
                {
                    (mesh.NetworkName, mesh.NetworkKey, mesh.SignalingUrl) = ("fleet", Key, new(_hub.Urls[0]));
                    configure?.Invoke(mesh);
                })
                .WithPeerPigeonRemoting(remoting ?? (options => options.AllowAllMembers()))
                .WithStrictSerialization()
                .WithActors((system, _) => system.ActorOf(Props.Create(() => new Echo()), "echo"));
            after?.Invoke(akka);
        });
        IHost host = builder.Build();
        try
        {
            await host.StartAsync();
        }
        catch
        {
            host.Dispose();
            throw;
        }

        _hosts.Add(host);
        return new(host, host.Services.GetRequiredService<ActorSystem>(), (PeerPigeonMesh)host.Services.GetRequiredService<IPeerPigeonMesh>());
    }

    private protected sealed record Node(IHost Host, ActorSystem System, PeerPigeonMesh Mesh)
    {
        public IEnumerable<string> Protocols => ((IRemoteActorRefProvider)((ExtendedActorSystem)System).Provider).Transport.Addresses
            .Select(address => address.Protocol).Order(StringComparer.Ordinal);

        public ActorSelection Select(Node other) =>
            System.ActorSelection(new RootActorPath(Mesh.AddressOf(other.Mesh.PeerId, "app")) / "user" / "echo");

        public Task<ServiceStream> OpenTunnelAsync(Node other) => Mesh.OpenRemotingAsync(other.Mesh.PeerId);

        public async Task WaitForAsync(Node other)
        {
            using var guard = new CancellationTokenSource(HangGuard);
            foreach (PeerPigeonMesh mesh in new[] { Mesh, other.Mesh })
                await MeshEventFeed.ReadAsync(mesh, includesLinks: false, guard.Token)
                    .FirstAsync(_ => !mesh.GetMembers().Members.IsEmpty, guard.Token);
        }
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }
}
