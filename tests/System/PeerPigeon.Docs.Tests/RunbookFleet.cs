using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Docs.Tests;

/// <summary>The machines of a <see cref="Runbook"/>: hubs and services on loopback, with real state directories. The office is the server.</summary>
internal sealed class RunbookFleet
{
    public const string Token = "0123456789abcdef0123";

    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("pigeon-runbook-");
    private readonly Dictionary<string, ApiHost> _running = [];
    private readonly Dictionary<string, string> _urls = [];

    /// <summary>The values of the words that a reader of the page replaces.</summary>
    public Dictionary<string, string> Placeholders { get; } = [];

    /// <summary>Every message that a service has handled, as "machine: value".</summary>
    public ConcurrentQueue<string> Handled { get; } = new();

    public IPeerPigeonMesh this[string machine] => _running[machine].Services.GetRequiredService<IPeerPigeonMesh>();

    public static Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        Polling.UntilAsync(holds, HangGuard, what);

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    /// <summary>The latest URL of a machine, which an operator's shell also has while the service is stopped.</summary>
    public string UrlOf(string machine) => _urls[machine];

    public async Task CreateAsync()
    {
        Uri hub = await StartHubAsync("hub");
        MeshRoster.CreateNetwork(
            new() { StatePath = PathOf("state/office"), NetworkName = "chain", Name = "office", SignalingUrl = hub }, PathOf("recovery.key"));
        await StartAsync("office");
        await AdmitAsync("shop-1", "shop");
    }

    public async Task DeleteAsync()
    {
        await Task.WhenAll(_running.Keys.ToArray().Select(StopAsync));
        _directory.Delete(recursive: true);
    }

    public async Task<Uri> StartHubAsync(string name)
    {
        _running[name] = await ApiHost.StartAsync(
            static services => services.AddAkka("hub", static akka => Configure(akka).WithPeerPigeonHub()),
            static routes => routes.MapPeerPigeonHub(HubEndpointExtensions.AnyPath));
        string url = $"ws://{new Uri(_running[name].Url).Authority}";
        Placeholders[$"ws://{name}.example:3000"] = url;
        return new(url);
    }

    public async Task AdmitAsync(string name, string role, string admin = "office")
    {
        await StartAsync(name, await this[admin].Roster.InviteAsync(name, [role]));
        await this[name].Roster.WaitUntilAdmittedAsync().WaitAsync(HangGuard);
        await UntilAsync(() => this["office"].GetMemberTable().Any(member => member.Name == name && member.IsOnline));
    }

    public Task StartAsync(string name, string? invitation = null) => StartAsync<string>(name, invitation);

    /// <summary>Starts a version of the service that reads every message as <typeparamref name="T"/>.</summary>
    public async Task StartAsync<T>(string name, string? invitation = null)
    {
        _running[name] = await ApiHost.StartAsync(
            services => services
                .AddMeshHandler("*", (TopicMessage<T> message) => Handled.Enqueue($"{name}: {message.Value}"))
                .AddAkka(name, akka => Configure(akka).WithPeerPigeon(mesh =>
                {
                    (mesh.StatePath, mesh.Invitation) = (PathOf($"state/{name}"), invitation);
                    mesh.NodeType = name == "office" ? NodeType.Server : NodeType.Leaf;
                })),
            static routes => routes.MapPeerPigeonApi(new() { Token = Token }));
        _urls[name] = _running[name].Url;
    }

    public async Task StopAsync(string name)
    {
        await using ApiHost host = _running[name];
        _running.Remove(name);
        await host.Services.GetRequiredService<IHost>().StopAsync();
    }

    private static AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka) =>
        akka.AddHocon(HoconConfig.Parse("peerpigeon.links = [direct]\nakka.loglevel = OFF\nakka.stdout-loglevel = OFF"), HoconAddMode.Prepend);
}
