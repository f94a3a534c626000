using Akka.Actor;

namespace PeerPigeon.Actors.Common;

/// <summary>A message whose sender, the application or a bridge, awaits a reply.</summary>
internal interface IAwaitsReply
{
    /// <summary>False for an envelope whose content is not a call.</summary>
    bool IsCall => true;
}

/// <summary>A command whose sender awaits no reply.</summary>
internal interface INotification;

/// <summary>A message that carries the promise of its result, which saves a temporary actor for each call.</summary>
internal interface IHasPromise
{
    void Fail(MeshException error);
}

/// <summary>Fails the calls that can no longer be answered.</summary>
internal static class UnansweredCalls
{
    public static void RefuseAll(IStash stash, MeshProtocol.Refused refused)
    {
        foreach (Envelope call in stash.ClearStash())
            Refuse(call.Message, call.Sender, new MeshException(refused.Code, refused.Message));
    }

    public static void Refuse(object message, IActorRef asker, MeshException error)
    {
        if (message is IHasPromise call)
            call.Fail(error);
        else if (message is (MeshProtocol.ICommand and not INotification) or IAwaitsReply { IsCall: true })
            asker.Tell(new MeshProtocol.Refused(error.Code, error.Message), ActorRefs.NoSender);
    }
}
