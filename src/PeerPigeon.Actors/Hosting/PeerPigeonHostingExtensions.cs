using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors;

/// <summary>Puts meshes into a host's actor system.</summary>
public static class PeerPigeonHostingExtensions
{
    // The host hears the signals and stops its services in order. Akka.NET would hear them too, and end the meshes while others still use them.
    private static readonly Config HostsLifetime = HoconConfig.Parse("akka.coordinated-shutdown.run-by-clr-shutdown-hook = off");

    private const string Unreachable = "IPeerPigeonMesh is no service of this host, so nobody could use the mesh; call services.AddPeerPigeon() beside AddAkka, "
        + "or move 'using Akka.Hosting;' out of the namespace { } block, to the top of the file";

    /// <summary>Adds the host's mesh: <see cref="IPeerPigeonMesh"/> by dependency injection.</summary>
    /// <exception cref="ValidationException">An option is out of range. Akka.Hosting calls this when the
    /// host starts, or when a mesh is asked for before.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(this AkkaConfigurationBuilder akka, Action<MeshOptions> configure) =>
        akka.WithPeerPigeon(MeshRegistry.DefaultName, configure);

    /// <summary>Adds one of several meshes: <see cref="IPeerPigeonMesh"/> by <c>[FromKeyedServices(name)]</c>.</summary>
    /// <param name="akka">The host's actor system.</param>
    /// <param name="name">The key.</param>
    /// <param name="configure">Fills the options in.</param>
    /// <exception cref="ValidationException">An option is out of range. Akka.Hosting calls this when the
    /// host starts, or when a mesh is asked for before.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(this AkkaConfigurationBuilder akka, string name, Action<MeshOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(configure);

        var options = new MeshOptions();
        configure(options);
        MeshHost host = MeshHost.Create(options);
        MeshRegistry.Of(akka).Add(name, host);
        return akka
            .AddHocon(MeshSettings.Reference, HoconAddMode.Append)
            .AddHocon(HostsLifetime, HoconAddMode.Append)
            .WithActors(async (system, registry, services) =>
            {
                if (services.GetService<MeshRegistry>() is null)
                    throw new InvalidOperationException(Unreachable);
                CancellationToken stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
                await host.StartAsync(system, Supervisor(system, registry), stopping);
            });
    }

    /// <summary>Adds the host's mesh, with options and settings from <c>appsettings.json</c>, environment variables or other configuration.</summary>
    /// <param name="akka">The host's actor system.</param>
    /// <param name="configuration">
    /// A section, or the host's configuration for its section <c>PeerPigeon</c>. It has the properties of <see cref="MeshOptions"/>, and beside them
    /// the settings under <c>peerpigeon</c>: <c>Fallback:ReturnDwell</c> is <c>peerpigeon.fallback.return-dwell</c>. An unknown key logs a warning.
    /// </param>
    /// <exception cref="ValidationException">The section is missing, or an option cannot be used.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(this AkkaConfigurationBuilder akka, IConfiguration configuration) =>
        akka.WithPeerPigeon(MeshRegistry.DefaultName, configuration);

    /// <summary>Adds the host's mesh from configuration, and then lets <paramref name="configure"/> change its options.</summary>
    /// <inheritdoc cref="WithPeerPigeon(AkkaConfigurationBuilder, IConfiguration)" />
    public static AkkaConfigurationBuilder WithPeerPigeon(
        this AkkaConfigurationBuilder akka, IConfiguration configuration, Action<MeshOptions> configure) =>
        akka.WithPeerPigeon(MeshRegistry.DefaultName, configuration, configure ?? throw new ArgumentNullException(nameof(configure)));

    /// <summary>Adds one of several meshes from configuration. Its options are its own; its settings apply to all of them.</summary>
    /// <param name="akka">The host's actor system.</param>
    /// <param name="name">The key of the mesh for <c>[FromKeyedServices(name)]</c>.</param>
    /// <param name="configuration">As for <see cref="WithPeerPigeon(AkkaConfigurationBuilder, IConfiguration)"/>.</param>
    /// <param name="configure">Changes the options after they were read.</param>
    /// <exception cref="ValidationException">The section is missing, or an option cannot be used.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeon(
        this AkkaConfigurationBuilder akka, string name, IConfiguration configuration, Action<MeshOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configuration);
        MeshConfiguration section = new(configuration);
        return akka
            .AddHocon(section.Settings.Config, HoconAddMode.Prepend)
            .WithActors((system, _) => UnknownSettings.Warn(system, section.Settings.Unknown))
            .WithPeerPigeon(name, options =>
            {
                section.Bind(options);
                configure?.Invoke(options);
            });
    }

    private static IActorRef Supervisor(ActorSystem system, IActorRegistry registry)
    {
        if (registry.TryGet<MeshesKey>(out IActorRef found))
            return found;
        // Here, because all meshes of an actor system share its settings.
        UnknownSettings.Warn(system);
        IActorRef supervisor = system.ActorOf(MeshSupervisor.Props(), "pigeon");
        registry.Register<MeshesKey>(supervisor);
        return supervisor;
    }
}

/// <summary>The key of <see cref="MeshSupervisor"/> in the actor registry.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MeshesKey;
