using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Internal.Base.Runtime;

namespace PeerPigeon.Actors;

/// <summary>
/// Replies with an error to calls that became dead letters because their actor stopped, for example when a network was left or failed.
/// </summary>
internal sealed class LostCallsActor : UntypedActor
{
    private readonly ActorPath _meshes = Context.Parent.Path;

    public static Props Props() => ActorFactory<LostCallsActor>.Props(static () => new LostCallsActor());

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));

    protected override void OnReceive(object message)
    {
        if (message is AllDeadLetters lost and (DeadLetter or SuppressedDeadLetter) && IsBelow(lost.Recipient.Path))
            UnansweredCalls.Refuse(
                lost.Message, lost.Sender, MeshErrors.NotConnected,
                "the network was left, or failed, before this call was processed; try again in the current network");
    }

    private bool IsBelow(ActorPath path)
    {
        while (path.Depth > _meshes.Depth)
            path = path.Parent;
        return path.Equals(_meshes);
    }
}
