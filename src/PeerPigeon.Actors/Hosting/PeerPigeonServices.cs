using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

/// <summary>Extension methods that register meshes and their handlers for dependency injection.</summary>
public static partial class PeerPigeonServices
{
    /// <summary>Adds a mesh that starts and stops with the host, on an actor system of its own. Inject it as <see cref="IPeerPigeonMesh"/>.</summary>
    /// <remarks>
    /// A host has one actor system. If yours calls <c>AddAkka</c>, or needs several meshes, call <see cref="AddPeerPigeon(IServiceCollection)"/>
    /// instead, and <c>WithPeerPigeon</c> inside <c>AddAkka</c>.
    /// </remarks>
    /// <param name="services">The services of the host.</param>
    /// <param name="configure">Sets the options of the mesh, in order with the host's <c>Configure&lt;MeshOptions&gt;</c> calls.</param>
    /// <example>
    /// <code>
    /// builder.Services.AddPeerPigeon(options =>
    /// {
    ///     options.SignalingUrl = new("ws://localhost:3000");
    ///     options.NetworkName = "team-alpha";
    ///     options.AllowGlobalFallback = false;
    /// });
    /// </code>
    /// </example>
    public static IServiceCollection AddPeerPigeon(this IServiceCollection services, Action<MeshOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return AddActorSystem(services, new MeshOptionsFactory.DefaultMesh(configure), akka => akka.WithPeerPigeon(configure));
    }

    /// <inheritdoc cref="AddPeerPigeon(IServiceCollection, Action{MeshOptions})" />
    /// <param name="services">The services of the host.</param>
    /// <param name="configuration">The options and settings: a section, or the root configuration, whose <c>PeerPigeon</c> section is then
    /// used.</param>
    /// <example>
    /// <code>
    /// // appsettings.json: { "PeerPigeon": { "SignalingUrl": "ws://localhost:3000", "NetworkName": "team-alpha" } }
    /// builder.Services.AddPeerPigeon(builder.Configuration);
    /// </code>
    /// </example>
    public static IServiceCollection AddPeerPigeon(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return AddActorSystem(
            services, new MeshOptionsFactory.DefaultMesh(options => new MeshConfiguration(configuration).Bind(options)),
            akka => akka.WithPeerPigeon(configuration));
    }

    /// <summary>
    /// Registers <see cref="IPeerPigeonMesh"/>, also by key, and <see cref="MeshRegistry"/>, for the meshes that <c>WithPeerPigeon</c> adds inside
    /// your <c>AddAkka</c>, and for the rooms that the registry opens. In a host without an actor system, the first room starts one.
    /// </summary>
    /// <remarks>
    /// If a host calls Akka.Hosting's own <c>AkkaHostingExtensions.AddAkka&lt;T&gt;</c>, and has a third-party container or a hosted service that is
    /// not a singleton, call this method afterwards. Otherwise the peer leaves before the services that were registered earlier have stopped.
    /// </remarks>
    public static IServiceCollection AddPeerPigeon(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        ActorSystemService.Decorate(services);
        BuilderScope.Decorate(services);
        if (services.Any(service => service.ServiceType == typeof(MeshRegistry)))
            return services;

        // Hosted services stop in reverse order, so the first one has the last word.
        services.AddSingleton<ShutdownSequence>();
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider =>
        {
            // Akka.Hosting's own AddAkka has no BuilderScope if it is called later, so the meshes must be created from here.
            provider.GetRequiredService<MeshRegistry>();
            return provider.GetRequiredService<ShutdownSequence>();
        }));
        MeshOptionsFactory.Register(services);

        // The meshes are created with the builder of the actor system. Resolving a mesh before the host starts creates the builder early.
        services.AddSingleton<OwnedMeshes>();
        services.AddSingleton(MeshRegistry.Of);
        services.AddScoped(provider => new CurrentRoom(provider.GetRequiredService<MeshRegistry>()));
        services.TryAddScoped(provider => ScopedMeshHandle.Of(provider.GetRequiredService<CurrentRoom>())!);
        OwnActorSystem.Register(services);

        // A transient service learns its scope, and so its room, and singletons can still inject it.
        services.AddSingleton(provider => new ScopedMesh(provider, services));
        services.AddTransient(provider => provider.GetRequiredService<ScopedMesh>().Resolve(provider));
        services.AddKeyedSingleton(
            KeyedService.AnyKey, (provider, key) => provider.GetRequiredService<MeshRegistry>().GetDeclared(key as string ?? key!.ToString()!));
        return services;
    }

    private static IServiceCollection AddActorSystem(
        IServiceCollection services, MeshOptionsFactory.DefaultMesh mesh, Action<AkkaConfigurationBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddSingleton(mesh);
        // Akka.Hosting silently uses only the last of several registrations.
        services.AddOptions<SingleActorSystem>()
            .Validate(
                _ => services.Count(service => service.ServiceType == typeof(AkkaConfigurationBuilder)) == 1,
                "AddPeerPigeon(options) starts an actor system, and this host has a second one; "
                + "call AddPeerPigeon() without arguments, and WithPeerPigeon(options) for each mesh inside one AddAkka")
            .ValidateOnStart();
        return PeerPigeonAkkaExtensions.AddAkka(
            services, "peerpigeon", akka => configure(akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLogger<HostLogger>())));
    }

    private sealed class SingleActorSystem;
}
