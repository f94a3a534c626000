using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Starts one mesh with its handlers: in its turn among the actors of the host, or earlier for a waiting call.</summary>
/// <param name="name">The name of the mesh in the host.</param>
/// <param name="host">Owns its resources.</param>
/// <param name="meshes">All meshes of the host.</param>
internal sealed class MeshStarter(string name, MeshHost host, MeshRegistry meshes)
{
    private const string Unreachable = "IPeerPigeonMesh is not registered in this host; call services.AddPeerPigeon() after AddAkka, or move "
        + "'using Akka.Hosting;' out of the namespace { } block, to the top of the file";

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasBegun;

    private MeshView View => host.Mesh.View;

    public Task StartInTurnAsync(IServiceProvider services)
    {
        View.Endpoints.ReleaseHandlers();
        bool isFirst = TryBegin();
        return isFirst ? StartAsync(services) : _started.Task;
    }

    /// <summary>Starts only the mesh. The application's actors and services keep their order, and its handlers wait for the host.</summary>
    public async Task StartEarlyAsync()
    {
        if (meshes.Services is not { } services)
            return;
        bool isFirst = TryBegin();
        if (!isFirst)
            return;
        try
        {
            ShutdownSequence shutdown = services.GetRequiredService<ShutdownSequence>();
            if (shutdown.IsStopping)
                throw new MeshException(MeshErrors.NotConnected, "the mesh has not started, and its host is stopping");
            View.Endpoints.HoldHandlers();
            _ = ReleaseHandlersAfterAsync(shutdown.HostStarting);
            await StartAsync(services);
            _started.SetResult();
        }
        catch (Exception error)
        {
            // The waiting calls fail now, and the host when the turn of the mesh comes.
            host.Mesh.Fail(error);
            _started.SetException(error);
        }
    }

    private bool TryBegin()
    {
        View.EarlyStart.Disable();
        return !Interlocked.Exchange(ref _hasBegun, true);
    }

    private async Task StartAsync(IServiceProvider services)
    {
        if (services.GetService<ShutdownSequence>() is null)
            throw new InvalidOperationException(Unreachable);
        string[] warnings = services.GetRequiredService<MeshOptionsFactory>().EnsureApplied(name, meshes.Options);
        HandlerRegistration.AttachAll(services, name, host.Mesh);
        ActorSystem system = services.GetRequiredService<ActorSystem>();
        MisspeltOptions.Warn(system, warnings);
        await SystemMeshes.Of(system).StartAsync(name, host, services);
    }

    private async Task ReleaseHandlersAfterAsync(Task hostStarting)
    {
        await hostStarting;
        View.Endpoints.ReleaseHandlers();
    }
}
