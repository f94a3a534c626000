using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Verifies the signatures of membership notices, within a budget for each neighbour.</summary>
internal sealed class NoticeVerifier(MeshContext mesh, MemberLinks links, IActorRef network, IActorClock clock)
{
    // The verification budget shared by all senders that are not membership neighbours.
    private readonly RateLimit _others = new(mesh.Settings.Members.VerificationsPerSecond, mesh.Settings.Members.VerificationBurst);

    /// <summary>
    /// Verifies the origin's signature. Returns false if the frame is unsigned, and null if it is forged or the budget is exhausted.
    /// </summary>
    public bool? Verify(ReceivedNotice received)
    {
        if (received.IsVerified)
            return true;
        if (received.Frame.Signature is null)
            return false;
        if (!(links.Find(received.Via)?.Budget ?? _others).TryTake(clock.Now))
        {
            mesh.Counters.Drop(DropReason.MemberOverBudget);
            return null;
        }

        if (mesh.Ports.Verifier.IsVerified(received.Frame))
            return true;
        Penalize(received.Via, DropReason.MemberForged, Misbehaviour.ForgedSignature);
        return null;
    }

    public void Penalize(PeerId via, DropReason reason, Misbehaviour kind)
    {
        mesh.Counters.Drop(reason);
        network.Tell(new ScoringProtocol.Misbehaved(via, kind));
    }
}

/// <summary>A received notice and how it arrived.</summary>
/// <param name="Frame">The frame as its origin signed it.</param>
/// <param name="Via">The neighbour that delivered it.</param>
/// <param name="IsVerified">Whether the signature was checked before.</param>
/// <param name="Left">The remaining lease if a neighbour passed the announcement on; null for the full lease.</param>
internal readonly record struct ReceivedNotice(GossipFrame Frame, PeerId Via, bool IsVerified, TimeSpan? Left);
