using Akka.Actor;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>An outgoing stream that has no open link yet.</summary>
/// <param name="Stream">The command for the actor of the link.</param>
/// <param name="Asker">Awaits the reply to that command.</param>
/// <param name="QueuedAt">When the command arrived.</param>
internal sealed record WaitingStream(MemberFact Member, RemotePeerProtocol.OpenStream Stream, IActorRef Asker, MonotonicTime QueuedAt)
{
    /// <summary>Recognises a successor of the receiver; null if it can have none.</summary>
    public SuccessorWatch? SuccessorWatch { get; init; }

    /// <summary>Whether the receiver has left cleanly and has no state directory, so that it is unlikely to return with its id.</summary>
    public bool HasReceiverStopped { get; set; }

    /// <summary>Whether it has had to wait for a free link at either end.</summary>
    public bool HasWaited { get; init; }

    /// <summary>Since when no link could be opened for another reason than the receiver's limit.</summary>
    public MonotonicTime? FailingSince { get; init; }

    /// <summary>How often a link for it was refused or failed to open.</summary>
    public int Refusals { get; init; }

    /// <summary>The earliest time for the next offer after a refusal.</summary>
    public MonotonicTime NotBefore { get; init; }

    public void Refuse(string code, string message) => Asker.Tell(new MeshProtocol.Refused(code, message));

    public void RefuseAsUnreachable(string reason) => Refuse(MeshErrors.PeerUnreachable, $"no link to member {Member.Id} could be opened: {reason}");
}
