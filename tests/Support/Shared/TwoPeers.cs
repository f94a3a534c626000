using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Tests;

/// <summary>A hub and two peers in one host, as in an embedding service. The first peer serves the HTTP API.</summary>
internal sealed class TwoPeers : IAsyncDisposable
{
    private DirectoryInfo? _temporary;

    private TwoPeers(ApiHost host) => Host = host;

    public ApiHost Host { get; }

    public IPeerPigeonMesh First => Mesh("first");

    public IPeerPigeonMesh Second => Mesh("second");

    public static async Task<TwoPeers> StartAsync(
        string? statePath = null, Action<IServiceCollection>? services = null, string hocon = "", Action<MeshOptions>? second = null,
        Action<MeshOptions>? first = null)
    {
        ApiHost host = await ApiHost.StartAsync(
            all =>
            {
                all.AddAkka("test", akka => akka
                    .AddHocon(
                        HoconConfig.Parse($"{hocon}\npeerpigeon.links = [direct]\nakka.loglevel = OFF\nakka.stdout-loglevel = OFF"),
                        HoconAddMode.Prepend)
                    .WithPeerPigeonHub()
                    .WithPeerPigeon("first", mesh =>
                    {
                        (mesh.NetworkName, mesh.StatePath) = ("gaming", statePath);
                        first?.Invoke(mesh);
                    })
                    .WithPeerPigeon("second", mesh =>
                    {
                        mesh.NetworkName = "gaming";
                        mesh.EnableDetailedErrors = true;
                        second?.Invoke(mesh);
                    }));
                services?.Invoke(all);
            },
            static host =>
            {
                host.MapPeerPigeonApi(new() { Mesh = "first" });
                host.MapPeerPigeonHub(HubEndpointExtensions.AnyPath);
            });
        return new(host);
    }

    /// <summary>Two peers that can own documents, with temporary state directories.</summary>
    public static async Task<TwoPeers> StartOwnersAsync(Action<IServiceCollection>? services = null, string hocon = "")
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("pigeon-peers-");
        TwoPeers peers = await StartAsync(
            Path.Combine(root.FullName, "first"), services, hocon, second: mesh => mesh.StatePath = Path.Combine(root.FullName, "second"));
        peers._temporary = root;
        return peers;
    }

    /// <summary>Two linked peers with state directories below <paramref name="directory"/>. The first knows the second as "edge".</summary>
    public static async Task<TwoPeers> StartDurableAsync(string directory, Action<IServiceCollection>? services = null)
    {
        TwoPeers peers = await StartAsync(
            Path.Combine(directory, "first"), services, second: mesh => (mesh.Name, mesh.StatePath) = ("edge", Path.Combine(directory, "second")));
        await peers.LinkedAsync();
        await peers.First.WaitUntilKnownAsync(To.Name("edge"));
        return peers;
    }

    /// <summary>Connects both and waits for their link.</summary>
    public async Task LinkedAsync()
    {
        Uri hub = new(Host.Url.Replace("http", "ws", StringComparison.Ordinal));
        var linked = Task.WhenAll(LinkedAsync(First), LinkedAsync(Second));
        await First.ConnectAsync(hub);
        await Second.ConnectAsync(hub);
        await linked.WaitAsync(TimeSpan.FromSeconds(60));
    }

    /// <summary>A broadcast and a direct message from the first peer to the second.</summary>
    public async Task TalkAsync()
    {
        var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Second.MessageReceived += (_, message) => _ = message.Direct || received.TrySetResult();
        await First.SendMessageAsync("hello");
        Assert.True((await First.SendDirectMessageAsync(Second.PeerId, new JValue("psst"))).Acknowledged);
        await received.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        _temporary?.Delete(recursive: true);
        _temporary = null;
    }

    private static Task LinkedAsync(IPeerPigeonMesh mesh)
    {
        var linked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        mesh.PeerConnected += (_, _) => linked.TrySetResult();
        return linked.Task;
    }

    private IPeerPigeonMesh Mesh(string name) => Host.Services.GetRequiredService<MeshRegistry>().Get(name);
}
