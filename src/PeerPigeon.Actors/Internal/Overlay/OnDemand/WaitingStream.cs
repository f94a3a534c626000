using Akka.Actor;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Internal.Overlay.OnDemand;

/// <summary>An outgoing stream that has no open link yet.</summary>
/// <param name="Stream">The command for the actor of the link.</param>
/// <param name="Asker">Awaits the reply to that command.</param>
/// <param name="QueuedAt">The monotonic time of the command.</param>
internal sealed record WaitingStream(MemberFact Member, RemotePeerProtocol.OpenStream Stream, IActorRef Asker, TimeSpan QueuedAt)
{
    /// <summary>Whether it has had to wait for a free link at either end.</summary>
    public bool HasWaited { get; init; }

    /// <summary>Since when no link could be opened for another reason than the receiver's limit.</summary>
    public TimeSpan? FailingSince { get; init; }

    /// <summary>How often a link for it was refused or failed to open.</summary>
    public int Refusals { get; init; }

    /// <summary>The monotonic time of the next offer after that.</summary>
    public TimeSpan NotBefore { get; init; }

    public void Refuse(string code, string message) => Asker.Tell(new MeshProtocol.Refused(code, message));

    public void RefuseAsUnreachable(string reason) => Refuse(MeshErrors.PeerUnreachable, $"no link to member {Member.Id} could be opened: {reason}");
}
