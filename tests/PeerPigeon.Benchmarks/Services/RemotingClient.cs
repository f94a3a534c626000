using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Transport.DotNetty;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Remote;
using PeerPigeon.Transport;

namespace PeerPigeon.Benchmarks;

/// <summary>
/// Akka.Remote over DotNetty with TLS, or over a mesh. The messages are primitives, so that serialization does not hide the transport.
/// </summary>
/// <param name="product"><see cref="DotNetty"/> or <see cref="Mesh"/>.</param>
/// <param name="url">The address of the server, or of the hub.</param>
internal sealed class RemotingClient(string product, string url) : ServiceClient
{
    public const string DotNetty = "akka-tls", Mesh = "akka-mesh";

    private IHost _host = null!;
    private IActorRef _echo = ActorRefs.Nobody;

    public override async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    protected override async Task StartAsync(bool isServer)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPeerPigeon().AddAkka("bench", akka => Configure(akka, isServer));
        await (_host = builder.Build()).StartAsync();
        ActorSystem system = _host.Services.GetRequiredService<ActorSystem>();
        if (isServer)
        {
            system.ActorOf(Props.Create(() => new Counter()), "echo");
            return;
        }

        Address server = product == Mesh && _host.Services.GetRequiredService<IPeerPigeonMesh>() is var mesh
            ? mesh.AddressOf(await mesh.ResolveAsync(To.Name("server")), "bench")
            : Address.Parse(url);
        _echo = await system.ActorSelection(new RootActorPath(server) / "user" / "echo").ResolveOne(TimeSpan.FromSeconds(30));
    }

    protected override async Task<Sample> AskAsync(Sample request) => request with { Number = await _echo.Ask<long>(request.Number) };

    protected override ValueTask PublishAsync(Sample message)
    {
        _echo.Tell(message.Text);
        return default;
    }

    private void Configure(AkkaConfigurationBuilder akka, bool isServer)
    {
        akka.AddHocon(HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"), HoconAddMode.Prepend);
        if (product == DotNetty)
        {
            string tcp = $"akka.remote.dot-netty.tcp {{ hostname = \"127.0.0.1\", port = {(isServer ? new Uri(url).Port : 0)}, enable-ssl = on }}";
            akka.WithActorRefProvider(ProviderSelection.Remote.Instance)
                .AddSetup(new DotNettySslSetup(SelfSigned.Create(), suppressValidation: true))
                .AddHocon(HoconConfig.Parse(tcp), HoconAddMode.Prepend);
            return;
        }

        string key = NetworkKey.Create(new Random(1)).ToText(), name = isServer ? "server" : "caller";
        akka.WithPeerPigeon(mesh => (mesh.NetworkName, mesh.NetworkKey, mesh.Name, mesh.SignalingUrl) = ("bench", key, name, new(url)))
            .WithPeerPigeonRemoting(remoting => remoting.AllowAllMembers());
    }

    private sealed class Counter : UntypedActor
    {
        private long _received;

        protected override void OnReceive(object message)
        {
            if (message is string)
                _received++;
            else
                Sender.Tell(_received);
        }
    }
}
