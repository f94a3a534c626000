using Akka.Actor;
using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>An outgoing stream that has no open link yet.</summary>
/// <param name="Member">The receiver.</param>
/// <param name="Stream">The command for the actor of the link.</param>
/// <param name="Asker">Awaits the reply to that command.</param>
internal sealed record WaitingStream(MemberFact Member, RemotePeerProtocol.OpenStream Stream, IActorRef Asker)
{
    /// <summary>How often the receiver has refused a link because it was at its limit.</summary>
    public int Refusals { get; init; }

    /// <summary>The monotonic time of the next offer after such a refusal.</summary>
    public TimeSpan NotBefore { get; init; }

    public void Refuse(string code, string message) => Asker.Tell(new MeshProtocol.Refused(code, message));

    public void RefuseAsUnreachable(string reason) => Refuse(MeshErrors.PeerUnreachable, $"no link to member {Member.Id} could be opened: {reason}");
}
