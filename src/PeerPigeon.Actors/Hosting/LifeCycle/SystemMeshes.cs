using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.PubSub;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The Akka.NET extension that starts every mesh of an actor system, declared or not, under one supervisor and shutdown sequence.</summary>
internal sealed class SystemMeshes(ExtendedActorSystem system) : IExtension
{
    private readonly Lock _gate = new();
    private (IActorRef Supervisor, ShutdownSequence Shutdown)? _shared;
    private MeshRegistry? _registry;
    private HandlerTurns? _turns;

    /// <summary>The registry of the system's host, or else one of its own. A simulation replaces it.</summary>
    public MeshRegistry Registry
    {
        get => LazyInitializer.EnsureInitialized(ref _registry, FindRegistry);
        set => _registry = value;
    }

    public static SystemMeshes Of(ActorSystem system) => (SystemMeshes)system.RegisterExtension(new Provider());

    /// <param name="limit">The same for all meshes, because they share the system's settings.</param>
    public HandlerTurns GetTurns(int limit) => LazyInitializer.EnsureInitialized(ref _turns, () => new HandlerTurns(limit));

    /// <summary>Starts a mesh, and releases it if that fails.</summary>
    /// <param name="name">Its name in the registry.</param>
    /// <param name="host">Owns its resources.</param>
    /// <param name="services">The services of the host; null without one.</param>
    public async Task StartAsync(string name, MeshHost host, IServiceProvider? services)
    {
        try
        {
            (IActorRef supervisor, ShutdownSequence shutdown) = Attach(services?.GetService<ShutdownSequence>());
            await host.StartAsync(system, supervisor, shutdown, services?.GetService<MachineEnvironment>());
        }
        catch
        {
            host.Release();
            throw;
        }

        PubSubExtension.Of(system).Meshes[name] = host.PubSub!;
    }

    private MeshRegistry FindRegistry()
    {
        IServiceProvider? services = system.Settings.Setup.Get<DependencyResolverSetup>().HasValue
            ? DependencyResolver.For(system).Resolver.GetService<IServiceProvider>()
            : null;
        return services?.GetService<MeshRegistry>() ?? new MeshRegistry(new HostedRooms(() => system, services));
    }

    private (IActorRef Supervisor, ShutdownSequence Shutdown) Attach(ShutdownSequence? ofHost)
    {
        lock (_gate)
        {
            if (_shared is { } shared)
                return shared;
            // Warn once here, because all meshes of an actor system share its settings.
            UnknownSettings.Warn(system);
            ShutdownSequence shutdown = ofHost ?? new();
            shutdown.Attach(system);
            // A system actor outlives the user's actors, which may send until their PostStop.
            IActorRef supervisor = system.SystemActorOf(MeshSupervisor.Props(), "pigeon");
            ActorRegistry.For(system).Register<MeshesKey>(supervisor);
            _shared = (supervisor, shutdown);
            return _shared.Value;
        }
    }

    private sealed class Provider : ExtensionIdProvider<SystemMeshes>
    {
        public override SystemMeshes CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
