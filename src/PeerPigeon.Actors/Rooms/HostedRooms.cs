using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.PubSub;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Runs rooms in a real actor system, each with a <see cref="MeshHost"/> as a declared mesh has.</summary>
/// <param name="getSystem">Returns the actor system, which the first call may start.</param>
/// <param name="services">The services of the host; null without one.</param>
/// <param name="configuration">The section with the default options of rooms, if any.</param>
internal sealed class HostedRooms(Func<ActorSystem> getSystem, IServiceProvider? services = null, MeshConfiguration? configuration = null)
    : IRoomEnvironment
{
    private const int FilesPerRoom = 12, ReservedFiles = 48;

    // Read at the first start, because the services may be disposed before a room closes.
    private HostOptions? _limits;

    public TaskScheduler Scheduler => TaskScheduler.Default;

    public IServiceProvider? Services => services;

    public static HostedRooms Of(IServiceProvider services, MeshConfiguration? configuration) =>
        new(() => SystemOf(services), services, configuration);

    /// <summary>The actor system in which the rooms of a host run.</summary>
    public static ActorSystem SystemOf(IServiceProvider services) => services.GetService<ActorSystem>() ?? OwnActorSystem.Of(services);

    public async Task<MeshHost> StartAsync(string name, PeerOptions options)
    {
        if (IsStopping())
            throw new InvalidOperationException($"the room '{name}' cannot open, because its host or actor system is stopping");

        RequireDescriptors(name);
        if (services?.GetService<MeshOptionsFactory>() is { } factory)
            options = factory.ForRoom(name, options, configuration);
        _limits ??= services?.GetService<IOptions<HostOptions>>()?.Value ?? new();
        ActorSystem system = getSystem();

        var host = MeshHost.Create(options, services, room: name);
        try
        {
            await SystemMeshes.Of(system).StartAsync(name, host, services);
        }
        catch (RecordStorageException error)
        {
            // OpenAsync has one exception type for all faults of the state directory.
            throw new IOException(error.Message, error);
        }

        return host;
    }

    public async Task CloseAsync(string name, MeshHost mesh)
    {
        try
        {
            await mesh.StopAsync(_limits!.ShutdownTimeout);
        }
        finally
        {
            PubSubExtension.Of(mesh.System!).Meshes.TryRemove(KeyValuePair.Create(name, mesh.PubSub!));
        }
    }

    public bool DeleteState(string name, PeerOptions options)
    {
        PeerOptions effective = services?.GetService<MeshOptionsFactory>()?.ForClosedRoom(name, options, configuration) ?? options;
        if (services?.GetService<ISimulatedMachine>() is { } simulated)
            return simulated.DeleteState(effective.StatePath);
        string? path = StateLocation.Resolve(effective.StatePath, services).Used;
        if (string.IsNullOrWhiteSpace(path))
            return false;
        return effective.HasSharedStatePath ? new SharedStatePath(path).DeleteUnused() : StateDeletion.Delete(path);
    }

    // The runtime needs descriptors to start a thread or load an assembly, and without one it ends the process.
    private static void RequireDescriptors(string room)
    {
        if (OpenFileLimit.OfProcess is { } limit && !FileDescriptors.AreFree(FilesPerRoom, below: limit - ReservedFiles))
        {
            throw new IOException(
                $"the room '{room}' cannot open, because the process is close to its limit of {limit} open files; {FileDescriptors.Remedy}");
        }
    }

    private bool IsStopping() => services?.GetService<ShutdownSequence>() is { IsStopping: true }
        || getSystem().WhenTerminated is not { IsCompleted: false }
        || CoordinatedShutdown.Get(getSystem()).ShutdownReason is not null;
}
