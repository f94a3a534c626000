using Akka.Actor;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Runs a room in an actor system that starts and terminates with it.</summary>
internal sealed class StandaloneRooms : IRoomEnvironment
{
    private HostedRooms? _rooms;

    public TaskScheduler Scheduler => TaskScheduler.Default;

    public IServiceProvider? Services => null;

    public async Task<MeshHost> StartAsync(string name, PeerOptions options)
    {
        OptionRules.Validate(options);
        ActorSystem system = OwnActorSystem.Create(loggers: null);
        try
        {
            _rooms = new(() => system);
            return await _rooms.StartAsync(name, options);
        }
        catch
        {
            await system.Terminate();
            throw;
        }
    }

    public async Task CloseAsync(string name, MeshHost mesh)
    {
        try
        {
            await _rooms!.CloseAsync(name, mesh);
        }
        finally
        {
            await mesh.System!.Terminate();
        }
    }

    public bool DeleteState(string name, PeerOptions options) => throw new NotSupportedException("no registry has these rooms");
}
