using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// Validates incoming membership notices (alive, suspect, gone) and applies them to the member list. A signature is verified before its notice is
/// trusted, and only if the notice has new information.
/// </summary>
internal sealed class MemberNotices(
    MeshContext mesh, MemberList members, OwnPresence own, MemberLinks links, LeafFeeds leaves, RollCalls rollCalls, DirectoryProgress progress,
    Contradictions contradictions, LeaveNotices leaveNotices, NameTakeovers takeovers, ProfileEncryption profiles, ManagedNetwork? managed,
    LinkQueues queues, IActorRef router, IActorRef network, IActorClock clock)
{
    // Keeps a long lease from extending the time for which a flooded announcement can be replayed.
    private static readonly TimeSpan MaxTransitTime = TimeSpan.FromMinutes(5);

    private readonly MembersSettings _settings = mesh.Settings.Members;
    private readonly HeardMembers _seen = new(mesh.Settings.Members.Rules.Heard, clock.Now);
    private readonly SuspicionLimits _suspicions = new(mesh.Settings.Members.SuspicionsPerMinute);
    // The verification budget shared by all senders that are not membership neighbours.
    private readonly RateLimit _others = new(mesh.Settings.Members.VerificationsPerSecond, mesh.Settings.Members.VerificationBurst);

    /// <summary>Handles a flooded notice.</summary>
    public void Receive(NetworkRouterProtocol.Heard received)
    {
        // The forwarding peer is not penalized for invalid content: it only had to check the signature.
        if (!TryHandle(new Notice(received.Frame, received.Via, received.Standing == FrameStanding.Verified, Left: null)))
            mesh.Counters.Drop(DropReason.InvalidContent);
    }

    /// <summary>Handles an announcement that a neighbour passed on, with its origin's signature.</summary>
    public void Receive(HandedAnnouncement handed, PeerId via, NetworkName here)
    {
        if (!TryReceive(handed, via, here))
            Penalize(via, DropReason.InvalidContent, Misbehaviour.Malformed);
    }

    /// <summary>Decrypts the profiles that arrived before this peer had their key.</summary>
    public void ReadMissingProfiles()
    {
        foreach (MemberEntry member in members.View.Entries)
        {
            if (member.Announcement is not { IsProven: true, Profile: null } announcement)
                continue;
            if (profiles.Read(announcement.Notice.Profile, announcement.Id) is not { } profile)
                continue;
            member.SetProfile(profile);
            members.Invalidate();
            leaves.OnAlive(member.Announcement);
        }
    }

    private bool TryReceive(HandedAnnouncement handed, PeerId via, NetworkName here)
    {
        if (!DataFrameCodec.TryDecode(handed.Frame.Utf8, ProtocolLimits.Default, out DataFrame? frame, out _))
            return false;
        if (frame.Gossip is not { To: null, Subtype: Subtypes.Member } gossip || gossip.Network != here)
            return false;

        return TryHandle(new Notice(gossip, via, IsVerified: false, TimeSpan.FromMilliseconds(handed.Left)));
    }

    /// <returns>False if the frame is not a valid notice.</returns>
    private bool TryHandle(Notice received)
    {
        if (received.Frame.Utf8.Length > _settings.MaxBytes || !MemberNotice.TryRead(received.Frame.Content, out MemberNotice? notice, out _))
            return false;

        if (managed?.Roster.IsMember(received.Frame.From) == false)
            return true;
        switch (notice)
        {
            case MemberNotice.Alive or MemberNotice.Gone when received.Frame.From.SameBytes(mesh.Self):
                if (!own.IsEarlierIncarnation(notice) && Verify(received) == true)
                    own.Supersede(notice);
                break;
            case MemberNotice.Alive alive:
                OnAlive(received, alive);
                break;
            case MemberNotice.Suspect suspect:
                OnSuspicion(received, suspect);
                break;
            case MemberNotice.Gone gone:
                OnGone(received, gone);
                break;
            case MemberNotice.RollCall call:
                OnRollCall(received, call);
                break;
        }

        return true;
    }

    private void OnAlive(Notice received, MemberNotice.Alive alive)
    {
        GossipFrame frame = received.Frame;
        RingPosition position = RingPosition.OfPeer(frame.From);
        if (!members.View.IsNews(position, alive))
        {
            if (members.View.FindLaterNotice(position, alive.Incarnation) is { IsAbsent: false } later)
                OnEarlierIncarnation(received, alive, later);

            // The router forwards a flooded announcement even if its member's leave notice has overtaken it.
            if (received.Left is null)
                leaveNotices.PassOn(frame.From, alive.Incarnation, received.Via, isOutOfOrder: true);
            return;
        }

        TimeSpan lease = TimeSpan.FromMilliseconds(alive.Lease);
        TimeSpan left = received.Left < lease ? received.Left.Value : lease;
        TimeSpan maxAge = lease - left + TimeSpan.FromTicks(Math.Min(left.Ticks, MaxTransitTime.Ticks)) + _settings.ClockTolerance;
        if (clock.UnixTime - frame.Timestamp > maxAge.TotalMilliseconds)
        {
            if (alive.Profile.IsAbsent)
            {
                OnStale(received, alive);
                return;
            }

            // A service must be reachable with a wrong clock. In case this is a replay, the member holds no records and restores no old key.
            alive = alive with { Capabilities = alive.Capabilities.Remove(Capabilities.Dht), EncryptionKey = NewKeyOf(frame, alive) };
        }

        if (Verify(received) is { } isProven && (isProven || received.Left is null))
            Accept(new MemberAnnouncement(frame.From, alive, frame.ToJson(), isProven), received, left);
    }

    // The member may have restarted with an earlier clock. It needs its later notice, so that it can exceed that incarnation.
    private void OnEarlierIncarnation(Notice received, MemberNotice.Alive alive, RawJson later)
    {
        PeerId member = received.Frame.From;
        if (member.SameBytes(received.Via))
        {
            if (links.Find(received.Via) is { } link && link.Budget.TryTake(clock.Now))
                link.Transfer.Send([new(later, Left: 1)]);
        }
        else if (received.Left is null && !members.View.Knows(member) && Verify(received) == true)
        {
            contradictions.Schedule(new KnownMember(member, alive.Incarnation, alive.Sequence));
        }
    }

    // A replay and a slow clock look the same, so the origin does not become a member. Its key still counts: messages to it must be encrypted.
    private void OnStale(Notice received, MemberNotice.Alive alive)
    {
        mesh.Counters.Drop(DropReason.MemberStale);
        GossipFrame frame = received.Frame;
        if (NewKeyOf(frame, alive) is { } key && Verify(received) == true)
            mesh.Ports.PeerKeys.Encryption.Learn(frame.From, key, (alive.Incarnation, frame.Timestamp));
    }

    private string? NewKeyOf(GossipFrame frame, MemberNotice.Alive alive) =>
        alive.EncryptionKey is { } key && mesh.Ports.PeerKeys.Encryption.IsNewer(frame.From, key, (alive.Incarnation, frame.Timestamp)) ? key : null;

    private void Accept(MemberAnnouncement announcement, Notice received, TimeSpan left)
    {
        MonotonicTime now = clock.Now;
        int estimate = members.Estimate;
        if (managed is not null && !announcement.IsProven)
            return;
        if (announcement.IsProven && profiles.Read(announcement.Notice.Profile, announcement.Id) is { } profile)
            announcement = announcement with { Profile = managed?.Access.Prove(announcement.Id, profile) ?? profile };
        bool isNew = announcement.IsProven && _seen.Note(RingPosition.OfPeer(announcement.Id), _settings.Rules.LeaseFor(estimate), now);
        bool wasConfirmed = members.View.Find(announcement.Id) is { IsConfirmed: true };
        MemberVerdict verdict = members.View.Alive(announcement, left, now);
        if (verdict is MemberVerdict.Joined or MemberVerdict.Returned)
            members.RemoveGone(announcement.Id);
        if (announcement.IsProven && announcement.Notice.EncryptionKey is { } key)
            mesh.Ports.PeerKeys.Encryption.Learn(announcement.Id, key, (announcement.Notice.Incarnation, received.Frame.Timestamp));
        if (announcement.IsProven && received.Frame.Signature is { } signature)
            mesh.Ports.PeerKeys.Identity.Learn(announcement.Id, signature.Key);
        if (announcement.IsProven)
        {
            router.Tell(new NetworkRouterProtocol.LearnRoute(
                announcement.Id, received.Via, announcement.Notice.Incarnation, announcement.Notice.Sequence, received.Frame.Id)
            {
                Timestamp = received.Frame.Timestamp,
            });
        }

        if (verdict is not (MemberVerdict.Unproven or MemberVerdict.Older))
            mesh.Outdated.Observe(announcement.Id, announcement.Notice.Capabilities, announcement.Notice.Agent);

        // Leaves join and leave independently, and congestion makes members late, so neither indicates a merge.
        bool hasArrived = isNew || verdict == MemberVerdict.Returned;
        bool involvesLeaf = progress.IsServed || announcement.Notice.Capabilities.Contains(Capabilities.Leaf);
        if (hasArrived && !involvesLeaf && !queues.IsCongested)
            own.OnNewMember(announcement.Notice.Sequence, estimate);

        if (verdict == MemberVerdict.Unproven)
            mesh.Counters.Drop(DropReason.MemberUnproven);
        if (!announcement.IsProven || verdict is MemberVerdict.NoRoom or MemberVerdict.Older)
            return;

        if (announcement.Profile is { } announced && managed?.Clones.OnAnnounced(announcement.Id, announced.Run) == true)
            mesh.Roster?.Tell(RosterProtocol.Changed.Instance);
        leaves.OnAlive(announcement);
        if (!wasConfirmed)
            progress.OnArrival();
        if (verdict != MemberVerdict.Renewed)
            own.OnRingChanged(announcement.Id);
    }

    private void OnGone(Notice received, MemberNotice.Gone gone)
    {
        PeerId peer = received.Frame.From;
        if (!members.View.IsNews(RingPosition.OfPeer(peer), gone) || Verify(received) is not { } isProven)
            return;
        own.OnRingChanged(peer);
        if (isProven)
            leaveNotices.Add(received.Frame, gone);
        if (!members.View.Gone(peer, gone, isProven, received.Frame.ToJson()))
            return;
        leaveNotices.PassOn(peer, gone.Incarnation, received.Via, isOutOfOrder: received.Left is not null);
        members.AddGone([peer]);
        if (!gone.IsFallback)
            members.AddStopped(peer);
        leaves.OnGone([peer]);
    }

    // A roll call that was handed over instead of flooded has not reached the other members, so it must not shorten their leases.
    private void OnRollCall(Notice received, MemberNotice.RollCall call)
    {
        bool wasHandedOver = received.Left is not null;
        if (wasHandedOver && !progress.IsServed)
            return;
        if (Verify(received) == true && _suspicions.TryTake(received.Frame.From, clock.Now))
            rollCalls.Receive(call, received.Frame, progress.IsServed);
    }

    private void OnSuspicion(Notice received, MemberNotice.Suspect suspect)
    {
        MonotonicTime now = clock.Now;
        bool isOwn = suspect.Peer.SameBytes(mesh.Self);
        bool supersedesUnknownMember = !suspect.Superseding.IsAbsent && !members.View.Knows(suspect.Peer) && !isOwn;
        if (supersedesUnknownMember && Verify(received) == true)
            contradictions.Cancel(suspect.Peer);
        if (!isOwn && (!members.View.Knows(suspect.Peer) || suspect.Incarnation == 0))      // 0 only requests an announcement
            return;
        if (Verify(received) is not { } isProven)
            return;
        if (!isProven)
            mesh.Counters.Drop(DropReason.MemberUnproven);
        else if (isOwn)
            Refute(suspect);
        else if (!_suspicions.TryTake(received.Frame.From, now))
            mesh.Counters.Drop(DropReason.SuspicionOverBudget);
        else
            Suspect(suspect, received.Frame, now);
    }

    private void Suspect(MemberNotice.Suspect suspect, GossipFrame frame, MonotonicTime now)
    {
        SuspicionVerdict verdict = suspect.HasLeftHub ? takeovers.Receive(suspect) : members.View.Suspect(suspect, frame.From, now);
        if (verdict == SuspicionVerdict.Linked)
            network.Tell(new ProbeWanted(suspect.Peer));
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
        if (frame.Gossip is not { Subtype: Subtypes.Member, Signature: not null } gossip || !gossip.From.SameBytes(mesh.Self))
            return;
        if (!MemberNotice.TryRead(gossip.Content, out MemberNotice? notice, out _) || notice is not (MemberNotice.Alive or MemberNotice.Gone))
            return;

        if (!own.IsEarlierIncarnation(notice) && mesh.Ports.Verifier.IsVerified(gossip))
            own.Supersede(notice);
    }

    /// <summary>
    /// Verifies the origin's signature. Returns false if the frame is unsigned, and null if it is forged or the budget is exhausted.
    /// </summary>
    private bool? Verify(Notice received)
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

    private void Penalize(PeerId via, DropReason reason, Misbehaviour kind)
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
