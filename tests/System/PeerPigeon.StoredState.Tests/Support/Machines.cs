using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Configuration;
using PeerPigeon.AspNetCore;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.StoredState.Tests;

/// <summary>Configures and starts the host that every machine runs: a default mesh, rooms and the HTTP API.</summary>
internal static class Machines
{
    /// <summary>The configuration key of a host's HOCON.</summary>
    public const string HoconKey = "Hocon";

    /// <summary>An offline peer holds back stored messages until it counts as caught up, which by default takes 30 seconds.</summary>
    public const string ShortCatchUp = "peerpigeon.storage.catch-up-timeout = 1 s";

    private const string Token = "a-sample-token-for-the-API";

    public static Task StopAsync(params TestMachine[] machines) => Task.WhenAll(machines.Select(machine => machine.StopAsync()));

    public static void AddMeshes(this IServiceCollection services, IConfiguration configuration) => services.AddAkka("service", akka =>
    {
        if (configuration[HoconKey] is { } hocon)
            akka.AddHocon(hocon, HoconAddMode.Prepend);
        akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithPeerPigeon(configuration);

        // Rooms cannot share a section that has an invitation.
        if (configuration["PeerPigeon:Invitation"] is null)
            akka.WithPeerPigeonRooms(configuration);
    });

    extension(TestMachine machine)
    {
        public string StatePath => Path.Combine(machine.Directory, "state");

        /// <summary>Sets a key in the section <c>PeerPigeon</c>, or removes it if the value is null.</summary>
        public TestMachine With(string key, string? value)
        {
            if (value is null)
                machine.Settings.Remove($"PeerPigeon:{key}");
            else
                machine.Settings[$"PeerPigeon:{key}"] = value;
            return machine;
        }

        public TestMachine InNetwork(string network, string? key = null) =>
            machine.With("NetworkName", network).With("NetworkKey", key).With("AllowGlobalFallback", "false");

        /// <inheritdoc cref="ShortCatchUp" />
        public TestMachine WithShortCatchUp()
        {
            machine.Settings[HoconKey] = ShortCatchUp;
            return machine;
        }

        /// <summary>Starts the host without connecting it, so that it cannot fetch what its own disk lacks.</summary>
        public Task<IPeerPigeonMesh> StartOfflineAsync(Action<IServiceCollection>? addServices = null) =>
            StartHostAsync(machine.With("AutoConnect", "false"), addServices);

        public Task<IPeerPigeonMesh> StartOnlineAsync(Action<IServiceCollection>? addServices = null) =>
            StartHostAsync(machine.With("AutoConnect", "true"), addServices);

        /// <summary>Runs <c>pigeon store import</c> against the machine's HTTP API, with the machine's clock.</summary>
        public async Task ImportAsync(string file)
        {
            IServer server = machine.Services.GetRequiredService<IServer>();
            string address = server.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.First();
            await using StringWriter errors = new();
            CliEnvironment environment = new()
            {
                In = Stream.Null,
                Out = TextWriter.Null,
                Error = errors,
                Time = machine.Time,
                Variable = name => name == "PIGEON_TOKEN" ? Token : null,
            };

            int exitCode = await PigeonProgram.RunAsync(["store", "import", file, "--node", address], environment);

            Assert.True(exitCode == 0, errors.ToString());
        }
    }

    // A member of a managed network starts only with this option or an invitation. The section cannot have it, because rooms share that.
    private static void RequireStoredManagedNetwork(MeshOptions mesh) =>
        mesh.RequireManagedNetwork |= mesh.StatePath is { } state && File.Exists(Path.Combine(state, "network.json"));

    private static async Task<IPeerPigeonMesh> StartHostAsync(TestMachine machine, Action<IServiceCollection>? addServices)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        machine.Attach(builder);
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRouting().AddSingleton(machine.Time).AddPeerPigeon().AddMeshes(builder.Configuration);
        builder.Services.PostConfigureAll<MeshOptions>(RequireStoredManagedNetwork);
        addServices?.Invoke(builder.Services);
        WebApplication app = builder.Build();
        app.MapPeerPigeonApi(new() { Token = Token });
        await app.StartAsync();
        return machine.Mesh;
    }
}
