using Akka.Actor;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Runs a room in an actor system that starts and terminates with it.</summary>
internal sealed class StandaloneRooms : IRoomEnvironment
{
    public TaskScheduler Scheduler => TaskScheduler.Default;

    public IServiceProvider? Services => null;

    public async Task<IRoomMesh> StartAsync(string name, MeshOptions options)
    {
        options.Validate();
        ActorSystem system = OwnActorSystem.Create(loggers: null);
        try
        {
            return new StandaloneRoom(await new HostedRooms(() => system).StartAsync(name, options));
        }
        catch
        {
            await system.Terminate();
            throw;
        }
    }

    public bool DeleteState(string name, MeshOptions options) => throw new NotSupportedException("no registry has these rooms");

    private sealed class StandaloneRoom(IRoomMesh room) : IRoomMesh
    {
        public PeerPigeonMesh Mesh => room.Mesh;

        public MeshPubSub PubSub => room.PubSub;

        public ActorSystem System => room.System;

        public Task AutoConnectAsync() => room.AutoConnectAsync();

        public async Task CloseAsync()
        {
            try
            {
                await room.CloseAsync();
            }
            finally
            {
                await room.System.Terminate();
            }
        }
    }
}
