using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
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
public sealed class MeshesKey;
