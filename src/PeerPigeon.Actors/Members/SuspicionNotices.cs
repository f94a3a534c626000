using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Applies the notices that question whether members are alive: suspicions and roll calls.</summary>
internal sealed class SuspicionNotices(
    MembersContext context, NoticeVerifier verifier, OwnPresence own, LeafFeeds leaves, RollCalls rollCalls, DirectoryProgress progress,
    Contradictions contradictions, NameTakeovers takeovers)
{
    private readonly SuspicionLimits _suspicions = new(context.Mesh.Settings.Members.SuspicionsPerMinute);

    // A roll call that was handed over instead of flooded has not reached the other members, so it must not shorten their leases.
    public void OnRollCall(ReceivedNotice received, MemberNotice.RollCall call)
    {
        bool wasHandedOver = received.Left is not null;
        if (wasHandedOver && !progress.IsServed)
            return;
        if (verifier.Verify(received) == true && _suspicions.TryTake(received.Frame.From, context.Clock.Now))
            rollCalls.Receive(call, received.Frame, progress.IsServed);
    }

    public void OnSuspicion(ReceivedNotice received, MemberNotice.Suspect suspect)
    {
        MonotonicTime now = context.Clock.Now;
        bool isOwn = suspect.Peer.SameBytes(context.Mesh.Self);
        bool supersedesUnknownMember = !suspect.Superseding.IsAbsent && !context.Members.View.Knows(suspect.Peer) && !isOwn;
        if (supersedesUnknownMember && verifier.Verify(received) == true)
            contradictions.Cancel(suspect.Peer);
        if (!isOwn && (!context.Members.View.Knows(suspect.Peer) || suspect.Incarnation == 0))      // 0 only requests an announcement
            return;
        if (verifier.Verify(received) is not { } isProven)
            return;
        if (!isProven)
            context.Mesh.Counters.Drop(DropReason.MemberUnproven);
        else if (isOwn)
            Refute(suspect);
        else if (!_suspicions.TryTake(received.Frame.From, now))
            context.Mesh.Counters.Drop(DropReason.SuspicionOverBudget);
        else
            Suspect(suspect, received.Frame, now);
    }

    private void Suspect(MemberNotice.Suspect suspect, GossipFrame frame, MonotonicTime now)
    {
        SuspicionVerdict verdict = suspect.HasLeftHub ? takeovers.Receive(suspect) : context.Members.View.Suspect(suspect, frame.From, now);
        if (verdict == SuspicionVerdict.Linked)
            context.Network.Tell(new ProbeWanted(suspect.Peer));
        if (verdict is SuspicionVerdict.Linked or SuspicionVerdict.Noted)
            leaves.OnSuspicion(suspect.Peer, frame);
    }

    // Only a notice with our own signature raises our incarnation. Otherwise a suspecter could raise it until it cannot be exceeded.
    private void Refute(MemberNotice.Suspect suspect)
    {
        own.Refute(suspect);
        if (suspect.Superseding.IsAbsent)
            return;
        if (!DataFrameCodec.TryDecode(suspect.Superseding.Utf8, ProtocolLimits.Default, out DataFrame? frame, out _))
            return;
        if (frame.Gossip is not { Subtype: Subtypes.Member, Signature: not null } gossip || !gossip.From.SameBytes(context.Mesh.Self))
            return;
        if (!MemberNotice.TryRead(gossip.Content, out MemberNotice? notice, out _) || notice is not (MemberNotice.Alive or MemberNotice.Gone))
            return;

        if (!own.IsEarlierIncarnation(notice) && context.Mesh.Ports.Verifier.IsVerified(gossip))
            own.Supersede(notice);
    }
}
