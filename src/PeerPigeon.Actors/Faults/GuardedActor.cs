using Akka.Actor;

namespace PeerPigeon.Actors;

/// <summary>
/// An actor of a mesh. When one of its handlers throws, its supervisor begins it anew, and whoever called gets an answer all the same.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class GuardedActor : UntypedActor
{
    private protected GuardedActor()
    {
    }

    /// <summary>Whether this incarnation ends by a fault of its own.</summary>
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
            Calls.Refuse(
                message, Sender, MeshErrors.Internal,
                $"an internal fault ended this call ({error.GetType().Name}: {error.Message}); what was asked for may have happened; try again");
            throw;
        }
    }

    /// <summary>A handler threw; the actors below will end.</summary>
    private protected virtual void OnFault()
    {
    }
}
