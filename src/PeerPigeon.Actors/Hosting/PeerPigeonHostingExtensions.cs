using System.ComponentModel.DataAnnotations;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Rooms;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors;

/// <summary>Akka.Hosting extension methods that add meshes to the actor system of a host.</summary>
public static class PeerPigeonHostingExtensions
{
    // The host handles termination signals and stops its services in order. Akka.NET's own hook would stop the meshes while they are still in use.
    private static readonly Config HostsLifetime = HoconConfig.Parse("akka.coordinated-shutdown.run-by-clr-shutdown-hook = off");

    /// <summary>Adds the default mesh of the host. Inject it as <see cref="IPeerPigeonMesh"/>.</summary>
    /// <exception cref="ValidationException">
    /// An option is invalid. This is thrown when the host starts, or earlier if a mesh is resolved first.
    /// </exception>
    /// <example>
    /// <code>
    /// builder.Services.AddAkka("shop", akka => akka.WithPeerPigeon(options =>
    /// {
    ///     options.SignalingUrl = new("ws://localhost:3000");
    ///     options.NetworkName = "team-alpha";
    /// }));
    /// </code>
    /// </example>
    public static AkkaConfigurationBuilder WithPeerPigeon(this AkkaConfigurationBuilder akka, Action<MeshOptions> configure) =>
        akka.WithPeerPigeon(MeshRegistry.DefaultName, configure);

    /// <summary>Adds a named mesh. Inject it as <see cref="IPeerPigeonMesh"/> with <c>[FromKeyedServices(name)]</c>.</summary>
    /// <param name="akka">The builder of the host's actor system.</param>
    /// <param name="name">The service key of the mesh, and its name in <c>Configure&lt;MeshOptions&gt;(name, …)</c>.</param>
    /// <param name="configure">Sets the options of the mesh.</param>
    /// <exception cref="ValidationException">
    /// An option is invalid. This is thrown when the host starts, or earlier if a mesh is resolved first.
    /// </exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(this AkkaConfigurationBuilder akka, string name, Action<MeshOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(configure);

        IServiceProvider? provider = BuilderScope.Services;
        PeerOptions? options = provider?.GetRequiredService<MeshOptionsFactory>().ForMesh(name, configure);
        if (options is null)
        {
            MeshOptions configured = new();
            configure(configured);
            options = configured.Freeze();
        }

        MeshHost host = MeshHost.Create(options, provider);
        provider?.GetRequiredService<OwnedMeshes>().Add(host);
        MeshRegistry.Of(akka).Add(name, host.GivenOptions, host.Mesh);
        MeshRegistry.Of(akka).Services ??= provider;
        MeshStarter starter = new(name, host, MeshRegistry.Of(akka));
        host.Mesh.View.EarlyStart.Enable(() => _ = starter.StartEarlyAsync());
        return akka
            .AddHocon(MeshSettings.Reference, HoconAddMode.Append)
            .AddHocon(HostsLifetime, HoconAddMode.Append)
            .WithActors(async (_, registry, services) =>
            {
                await starter.StartInTurnAsync(services.GetService<IServiceProvider>());
                if (name == MeshRegistry.DefaultName)
                    registry.Register<MeshPubSub>(host.PubSub!.Mediator);
            });
    }

    /// <summary>Registers the mediator of a named mesh in the <c>ActorRegistry</c>. The default mesh's key is <see cref="MeshPubSub"/>.</summary>
    public static AkkaConfigurationBuilder WithPeerPigeonMediator<TKey>(this AkkaConfigurationBuilder akka, string name)
    {
        ArgumentNullException.ThrowIfNull(akka);
        return akka.WithActors((system, registry) => registry.Register<TKey>(MeshPubSub.Get(system, name).Mediator));
    }

    /// <summary>
    /// Adds the default mesh, with options and settings from <c>appsettings.json</c>, environment variables or other configuration.
    /// </summary>
    /// <param name="akka">The builder of the host's actor system.</param>
    /// <param name="configuration">
    /// A configuration section, or the root configuration, whose <c>PeerPigeon</c> section is then used. The section holds the properties of
    /// <see cref="MeshOptions"/> and any HOCON settings: <c>Fallback:ReturnDwell</c> sets <c>peerpigeon.fallback.return-dwell</c>. An unknown key
    /// logs a warning. A duration has a HOCON unit or the form <c>00:01:00</c>, and a single value replaces a whole list.
    /// </param>
    /// <exception cref="ValidationException">The section is missing, or an option is invalid.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(this AkkaConfigurationBuilder akka, IConfiguration configuration) =>
        akka.WithPeerPigeon(MeshRegistry.DefaultName, configuration);

    /// <summary>Adds the default mesh from configuration, and then calls <paramref name="configure"/> to change its options.</summary>
    /// <inheritdoc cref="WithPeerPigeon(AkkaConfigurationBuilder, IConfiguration)" />
    public static AkkaConfigurationBuilder WithPeerPigeon(
        this AkkaConfigurationBuilder akka, IConfiguration configuration, Action<MeshOptions> configure) =>
        akka.WithPeerPigeon(MeshRegistry.DefaultName, configuration, configure ?? throw new ArgumentNullException(nameof(configure)));

    /// <summary>
    /// Adds a named mesh from configuration. The options apply to this mesh only, but HOCON settings apply to all meshes of the host.
    /// </summary>
    /// <param name="akka">The builder of the host's actor system.</param>
    /// <param name="name">The key of the mesh for <c>[FromKeyedServices(name)]</c>.</param>
    /// <param name="configuration">As for <see cref="WithPeerPigeon(AkkaConfigurationBuilder, IConfiguration)"/>.</param>
    /// <param name="configure">Changes the options after they were read.</param>
    /// <exception cref="ValidationException">The section is missing, or an option is invalid.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(
        this AkkaConfigurationBuilder akka, string name, IConfiguration configuration, Action<MeshOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configuration);
        MeshConfiguration section = new(configuration);
        return akka
            .WithSettings(section)
            .WithPeerPigeon(name, options =>
            {
                section.Bind(options);
                configure?.Invoke(options);
            });
    }

    /// <summary>Reads the settings, and the default options of the rooms that <see cref="MeshRegistry"/> opens. It adds no mesh.</summary>
    /// <remarks>
    /// <c>NetworkName</c> is ignored, and <c>Invitation</c> and <c>PeerId</c> are refused. With a <c>StatePath</c>, each room gets a directory in its
    /// folder <c>rooms</c>. A room's own options override the defaults, and the token of the default hubs is not sent to another hub.
    /// </remarks>
    /// <inheritdoc cref="WithPeerPigeon(AkkaConfigurationBuilder, IConfiguration)" />
    public static AkkaConfigurationBuilder WithPeerPigeonRooms(this AkkaConfigurationBuilder akka, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configuration);
        MeshConfiguration section = new(configuration);

        // A mistake should stop the host's start, and not each room later.
        const string AnyRoom = "room";
        MeshOptions defaults = new() { NetworkName = AnyRoom };
        RoomOptions.Bind(section, AnyRoom, defaults);
        defaults.Validate();
        if (defaults.NetworkKey is null && BuilderScope.Services is { } services)
        {
            string[] warnings = MisspeltOptions.Check(services, AnyRoom, defaults.Freeze(), usedSecrets: []);
            akka.WithActors((system, _) => MisspeltOptions.Warn(system, warnings));
        }

        MeshRegistry.Of(akka).RoomConfiguration = section;
        return akka.WithSettings(section).AddHocon(HostsLifetime, HoconAddMode.Append);
    }

    private static AkkaConfigurationBuilder WithSettings(this AkkaConfigurationBuilder akka, MeshConfiguration section) => akka
        .AddHocon(section.Settings.Config, HoconAddMode.Prepend)
        .WithActors((system, _) => UnknownSettings.Warn(system, section.Settings.Unknown));
}

/// <summary>The key of <see cref="MeshSupervisor"/> in the actor registry.</summary>
internal sealed class MeshesKey;
