using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Docs.Tests;

/// <summary>The machines of a <see cref="Runbook"/>: hubs and services on loopback, with real state directories. The office is the server.</summary>
/// <remarks>As in production, hubs need a token, and a <see cref="ServiceAccount"/> owns the state directories.</remarks>
internal sealed class RunbookFleet
{
    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    private const string Token = "0123456789abcdef0123", HubToken = "fedcba9876543210fedc";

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

    /// <summary>Runs <c>pigeon</c> in an operator's shell, which has the machine's latest URL also while the service is stopped.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="arguments">The arguments.</param>
    /// <param name="typed">What the operator types; null in a script, which shares the terminal.</param>
    public async Task<(int Code, string Output, string Error)> RunAsync(string machine, string[] arguments, string? typed = null)
    {
        using Screen output = new(), error = new();
        using MemoryStream input = new(Encoding.UTF8.GetBytes(typed ?? ""));
        int code = await PigeonProgram.RunAsync(arguments, new CliEnvironment
        {
            In = input, Out = output, Error = error, InIsTerminal = true, ErrorIsTerminal = true, IsScripted = typed is null,
            Variable = name => name switch { "PIGEON_NODE" => _urls[machine], "PIGEON_TOKEN" => Token, _ => null },
        });
        return (code, string.Join('\n', output.Lines), string.Join('\n', error.Lines));
    }

    /// <summary>Creates a machine's state directory unless it exists, as systemd does.</summary>
    public string PrepareState(string machine)
    {
        string directory = Directory.CreateDirectory(PathOf($"state/{machine}")).FullName;
        ServiceAccount.Give(directory);
        return directory;
    }

    public async Task CreateAsync()
    {
        await File.WriteAllTextAsync(PathOf("hub.token"), HubToken);
        Uri hub = await StartHubAsync("hub");
        MeshRoster.CreateNetwork(
            new() { StatePath = PrepareState("office"), NetworkName = "chain", Name = "office", SignalingUrl = hub }, PathOf("recovery.key"));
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
            static services => services.AddPeerPigeonHubTokens(HubToken).AddAkka("hub", static akka => Configure(akka).WithPeerPigeonHub()),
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
        string state = PrepareState(name);
        ServiceAccount.AssertOwnsAll(state);
        _running[name] = await ApiHost.StartAsync(
            services => services
                .AddMeshHandler("*", (TopicMessage<T> message) => Handled.Enqueue($"{name}: {message.Value}"))
                .AddAkka(name, akka => Configure(akka).WithPeerPigeon(mesh =>
                {
                    mesh.StatePath = state;
                    mesh.Invitation = invitation;
                    mesh.RequireManagedNetwork = true;
                    mesh.HubToken = HubToken;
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
