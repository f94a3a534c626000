using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>The service's own sharded actors.</summary>
public sealed class Orders : UntypedActor
{
    protected override void OnReceive(object message) => Sender.Tell($"order {Self.Path.Name}");
}

/// <summary>A service that is a member of an Akka.Cluster, with real sockets on loopback, and has a hub.</summary>
public sealed class RealNode : IAsyncDisposable
{
    private readonly WebApplication _host;

    private RealNode(WebApplication host) => _host = host;

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public HubGate Gate => HubExtension.Of(System);

    public string Url => _host.Urls.First();

    /// <summary>Starts a service that joins the cluster of another, or forms a new one.</summary>
    public static async Task<RealNode> StartAsync(RealNode? seed = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddAkka("service", akka => akka
            .AddHocon(HoconConfig.Parse("akka { loglevel = WARNING, stdout-loglevel = OFF }"), HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithClustering()
            .WithShardRegion<Orders>(
                "orders", _ => Props.Create<Orders>(), new OrderExtractor(), new ShardOptions { StateStoreMode = StateStoreMode.DData })
            .WithPeerPigeonHubCluster()
            .WithHubNatTraversal());
        RealNode node = new(builder.Build());
        node._host.MapPeerPigeonHub();
        await node._host.StartAsync();
        var cluster = Akka.Cluster.Cluster.Get(node.System);
        await cluster.JoinAsync(seed is null ? cluster.SelfAddress : Akka.Cluster.Cluster.Get(seed.System).SelfAddress);
        // The hub refuses clients until its view of the cluster is updated, which JoinAsync does not wait for.
        await TestServers.UntilAsync(() => node.Gate.IsInCluster);
        return node;
    }

    /// <summary>Asks the service's own sharded actors; the entity for this order replies with its number.</summary>
    public async Task<string> AskOrderAsync(int order) =>
        await _host.Services.GetRequiredService<IRequiredActor<Orders>>().ActorRef.Ask<string>($"{order}", TimeSpan.FromSeconds(30));

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await _host.DisposeAsync();
    }

    private sealed class OrderExtractor() : HashCodeMessageExtractor(maxNumberOfShards: 10)
    {
        public override string? EntityId(object message) => message as string;
    }
}
