using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>
/// Replies with an error to calls that became dead letters because their actor stopped, for example when a network was left or failed.
/// </summary>
internal sealed class LostCallsActor : UntypedActor
{
    public static Props Props() => ActorFactory<LostCallsActor>.Props(static () => new LostCallsActor());

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));

    protected override void OnReceive(object message)
    {
        // A suppressed letter does not name its recipient, so calls are recognized by their types.
        if (message is AllDeadLetters lost and (DeadLetter or SuppressedDeadLetter))
        {
            const string Detail = "the network was left, or failed, before this call was processed";
            UnansweredCalls.Refuse(lost.Message, lost.Sender, new MeshException(MeshErrors.NotConnected, Detail, "try again in the current network"));
        }
    }
}
