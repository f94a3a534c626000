using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Validates incoming membership notices (alive, suspect, gone) and applies them to the member list. A signature is verified before its notice is
/// trusted, and only if the notice has new information.
/// </summary>
internal sealed class MemberNotices(
    MeshContext mesh, MemberList members, OwnPresence own, MemberNeighbours neighbours, MembersAlarm alarm,
    IActorRef router, IActorRef network, IActorClock clock)
{
    private readonly MembersSettings _settings = mesh.Settings.Members;
    private readonly HeardMembers _heard = new(mesh.Settings.Members.Rules.Heard, clock.Now);
    private readonly SuspicionLimits _suspicions = new(mesh.Settings.Members.SuspicionsPerMinute);
    // The verification budget shared by all senders that are not membership neighbours.
    private readonly RateLimit _others = new(mesh.Settings.Members.VerificationsPerSecond, mesh.Settings.Members.VerificationBurst);

    /// <summary>Handles a flooded notice.</summary>
    public void Hear(NetworkRouterProtocol.Heard heard)
    {
        // The forwarding peer is not penalized for invalid content: it only had to check the signature.
        if (!TryHear(new(heard.Frame, heard.Via, heard.Standing == FrameStanding.Verified, Left: null)))
            mesh.Counters.Drop(DropReason.InvalidContent);
    }

    /// <summary>Handles an announcement that a neighbour passed on, with its origin's signature.</summary>
    public void Hear(HandedAnnouncement handed, PeerId via, NetworkName here)
    {
        if (!(DataFrameCodec.TryDecode(handed.Frame.Utf8, ProtocolLimits.Default, out DataFrame? frame, out _)
            && frame.Gossip is { To: null, Subtype: Subtypes.Member } gossip && gossip.Network == here
            && TryHear(new(gossip, via, IsVerified: false, TimeSpan.FromMilliseconds(handed.Left)))))
        {
            Blame(via, DropReason.InvalidContent, Misbehaviour.Malformed);
        }
    }

    /// <returns>False if the frame is not a valid notice.</returns>
    private bool TryHear(Notice heard)
    {
        if (heard.Frame.Utf8.Length > _settings.MaxBytes || !MemberNotice.TryRead(heard.Frame.Content, out MemberNotice? notice, out _))
            return false;

        switch (notice)
        {
            case MemberNotice.Alive alive:
                HearAlive(heard, alive);
                break;
            case MemberNotice.Suspect suspect:
                HearSuspicion(heard, suspect);
                break;
            case MemberNotice.Gone gone:
                HearGone(heard, gone);
                break;
        }

        return true;
    }

    private void HearAlive(Notice heard, MemberNotice.Alive alive)
    {
        GossipFrame frame = heard.Frame;
        if (frame.From.SameBytes(mesh.Self))
        {
            if (!own.IsFormerRun(alive) && Check(heard) == true && own.Outbid(alive))
                alarm.Arm();
            return;
        }

        RingPosition position = RingPosition.OfPeer(frame.From);
        if (!members.View.IsNews(position, alive))
        {
            if (frame.From.SameBytes(heard.Via) && members.View.LastAnnouncementOf(position) is { } last
                && last.Notice.Incarnation > alive.Incarnation)
                neighbours.SendSuperseding(heard.Via, last.Frame);
            return;
        }

        TimeSpan lease = TimeSpan.FromMilliseconds(alive.Lease);
        if (mesh.Stamp(clock.Now) - frame.Timestamp > (lease + _settings.ClockTolerance).TotalMilliseconds)
            HearStale(heard, alive);
        else if (Check(heard) is { } isProven && (isProven || heard.Left is null))
            Believe(new(frame.From, alive, frame.ToJson(), isProven), heard, heard.Left is { } shorter && shorter < lease ? shorter : lease);
    }

    // A replay and a slow clock look the same, so the origin does not become a member. Its key still counts: messages to it must be encrypted.
    private void HearStale(Notice heard, MemberNotice.Alive alive)
    {
        mesh.Counters.Drop(DropReason.MemberStale);
        GossipFrame frame = heard.Frame;
        if (alive.EncryptionKey is { } key && mesh.Ports.PeerKeys.Encryption.IsNewer(frame.From, key, frame.Timestamp) && Check(heard) == true)
            mesh.Ports.PeerKeys.Encryption.Learn(frame.From, key, frame.Timestamp);
    }

    private void Believe(MemberAnnouncement told, Notice heard, TimeSpan left)
    {
        DateTimeOffset now = clock.Now;
        int estimate = members.Estimate;
        bool isNew = told.IsProven && _heard.Note(RingPosition.OfPeer(told.Id), _settings.Rules.LeaseFor(estimate), now);
        MemberVerdict verdict = members.View.Alive(told, left, now);
        if (verdict is MemberVerdict.Joined or MemberVerdict.Returned)
            members.RemoveGone(told.Id);
        if (told.IsProven && told.Notice.EncryptionKey is { } key)
            mesh.Ports.PeerKeys.Encryption.Learn(told.Id, key, heard.Frame.Timestamp);
        if (told.IsProven && heard.Frame.Signature is { } signature)
            mesh.Ports.PeerKeys.Identity.Learn(told.Id, signature.Key);
        if (told.IsProven)
            router.Tell(new NetworkRouterProtocol.LearnRoute(told.Id, heard.Via, told.Notice.Incarnation, told.Notice.Sequence, heard.Frame.Id));
        if (!told.Notice.Capabilities.Contains(Capabilities.SharedSignatures))
            router.Tell(new NetworkRouterProtocol.SignAlone(now + left));
        if (verdict == MemberVerdict.Unproven)
            mesh.Counters.Drop(DropReason.MemberUnproven);
        if (isNew || verdict == MemberVerdict.Returned)
            own.OnNewMember(told.Notice.Sequence, estimate);
        alarm.Arm();
        members.TellSoon();
    }

    private void HearGone(Notice heard, MemberNotice.Gone gone)
    {
        PeerId peer = heard.Frame.From;
        if (!members.View.IsNews(RingPosition.OfPeer(peer), gone) || Check(heard) is not { } isProven)
            return;
        if (members.View.Gone(peer, gone, isProven))
            members.AddGone([peer]);
        members.TellSoon();
    }

    private void HearSuspicion(Notice heard, MemberNotice.Suspect suspect)
    {
        DateTimeOffset now = clock.Now;
        bool isOwn = suspect.Peer.SameBytes(mesh.Self);
        if (!isOwn && !members.View.Knows(suspect.Peer))
            return;
        if (Check(heard) is not { } isProven)
            return;
        if (!isProven)
            mesh.Counters.Drop(DropReason.MemberUnproven);
        else if (isOwn)
            Refute(suspect);
        else if (!_suspicions.TryTake(heard.Frame.From, now))
            mesh.Counters.Drop(DropReason.SuspicionOverBudget);
        else if (members.View.Suspect(suspect, heard.Frame.From, now) == SuspicionVerdict.Linked)
            network.Tell(new ProbeWanted(suspect.Peer));
        alarm.Arm();
        members.TellSoon();
    }

    // Only a notice with our own signature raises our incarnation. Otherwise a suspecter could raise it until it cannot be exceeded.
    private void Refute(MemberNotice.Suspect suspect)
    {
        own.Refute(suspect);
        if (!suspect.Superseding.IsAbsent
            && DataFrameCodec.TryDecode(suspect.Superseding.Utf8, ProtocolLimits.Default, out DataFrame? frame, out _)
            && frame.Gossip is { Subtype: Subtypes.Member, Signature: not null } gossip && gossip.From.SameBytes(mesh.Self)
            && MemberNotice.TryRead(gossip.Content, out MemberNotice? notice, out _) && notice is MemberNotice.Alive alive
            && !own.IsFormerRun(alive) && mesh.Ports.Verifier.IsVerified(gossip))
        {
            own.Outbid(alive);
        }
    }

    /// <summary>
    /// Verifies the origin's signature. Returns false if the frame is unsigned, and null if it is forged or the budget is exhausted.
    /// </summary>
    private bool? Check(Notice heard)
    {
        if (heard.IsVerified)
            return true;
        if (heard.Frame.Signature is null)
            return false;
        if (!(neighbours.BudgetOf(heard.Via) ?? _others).TryTake(clock.Now))
        {
            mesh.Counters.Drop(DropReason.MemberOverBudget);
            return null;
        }

        if (mesh.Ports.Verifier.IsVerified(heard.Frame))
            return true;
        Blame(heard.Via, DropReason.MemberForged, Misbehaviour.ForgedSignature);
        return null;
    }

    private void Blame(PeerId via, DropReason reason, Misbehaviour kind)
    {
        mesh.Counters.Drop(reason);
        network.Tell(new ScoringProtocol.Misbehaved(via, kind));
    }

    /// <summary>A received notice and how it arrived.</summary>
    /// <param name="Frame">The frame as its origin signed it.</param>
    /// <param name="Via">The neighbour that delivered it.</param>
    /// <param name="IsVerified">Whether the signature was checked before.</param>
    /// <param name="Left">The remaining lease if a neighbour passed the announcement on; null for the full lease.</param>
    private readonly record struct Notice(GossipFrame Frame, PeerId Via, bool IsVerified, TimeSpan? Left);
}
