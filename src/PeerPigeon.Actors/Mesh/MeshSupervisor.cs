using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;

namespace PeerPigeon.Actors;

/// <summary>Starts and supervises every mesh of an actor system, under <c>/system/pigeon/{peerId}</c> in a host.</summary>
internal sealed class MeshSupervisor : UntypedActor
{
    /// <inheritdoc />
    protected override void PreStart() => Context.ActorOf(LostCallsActor.Props(), "lost-calls");

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props() => ActorFactory<MeshSupervisor>.Props(() => new MeshSupervisor());

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        if (message is StartMesh start)
            OnStart(start);
        else
            Unhandled(message);
    }

    private void OnStart(StartMesh start)
    {
        string name = start.Mesh.Self.ToString();

        // Calls may arrive before the actor has started.
        RecordReaders readers = start.View.Runtime.Readers ?? new(start.Mesh, start.Mesh.ClockOf(Context));
        start.View.ChangeRuntime(runtime => runtime with { WallClock = start.Mesh.Ports.WallClock, Readers = readers });
        Sender.Tell(
            Context.Child(name).IsNobody()
                ? new MeshStarted(Context.ActorOf(MeshActor.Props(start.Mesh, start.View, start.Unlisted), name))
                : new MeshProtocol.Refused(MeshErrors.Busy, $"a mesh of peer {name} is already running in this process; give each its own id"));
    }

    /// <summary>Start a mesh; answered with <see cref="MeshStarted"/> or <see cref="MeshProtocol.Refused"/>.</summary>
    public sealed record StartMesh(MeshContext Mesh, MeshView View, bool Unlisted);

    /// <summary>Reply to <see cref="StartMesh"/>, with the mesh's actor.</summary>
    public sealed record MeshStarted(IActorRef Mesh);
}
