using Akka.Actor;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>
/// The base class of mesh actors. If a message handler throws, the caller gets an error reply before the supervisor restarts the actor.
/// </summary>
public abstract class GuardedActor : UntypedActor
{
    private protected GuardedActor()
    {
    }

    /// <summary>Whether this incarnation is stopping because it threw an exception.</summary>
    private protected bool HasFailed { get; private set; }

    /// <inheritdoc />
    protected sealed override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception error)
        {
            HasFailed = true;
            OnFault();
            string detail = $"an internal error ended this call ({error.GetType().Name}: {error.Message})";
            UnansweredCalls.Refuse(message, Sender, new MeshException(MeshErrors.Internal, detail, "the operation may have taken effect; try again"));
            throw;
        }
    }

    /// <summary>Called when a message handler throws, before the child actors are stopped.</summary>
    private protected virtual void OnFault()
    {
    }
}
