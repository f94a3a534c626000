using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// Validates incoming membership notices (alive, suspect, gone) and applies them to the member list. A signature is verified before its notice is
/// trusted, and only if the notice has new information.
/// </summary>
internal sealed class MemberNotices(
    MembersContext context, NoticeVerifier verifier, SuspicionNotices suspicions, OwnPresence own, LeafFeeds leaves, DirectoryProgress progress,
    Contradictions contradictions, LeaveNotices leaveNotices, ProfileEncryption profiles)
{
    // Keeps a long lease from extending the time for which a flooded announcement can be replayed.
    private static readonly TimeSpan MaxTransitTime = TimeSpan.FromMinutes(5);

    private readonly MeshContext _mesh = context.Mesh;
    private readonly MemberList _members = context.Members;
    private readonly IActorClock _clock = context.Clock;
    private readonly MembersSettings _settings = context.Mesh.Settings.Members;
    private readonly HeardMembers _seen = new(context.Mesh.Settings.Members.Rules.Heard, context.Clock.Now);

    /// <summary>Handles a flooded notice.</summary>
    public void Receive(NetworkRouterProtocol.Heard received)
    {
        // The forwarding peer is not penalized for invalid content: it only had to check the signature.
        if (!TryHandle(new ReceivedNotice(received.Frame, received.Via, received.Standing == FrameStanding.Verified, Left: null)))
            _mesh.Counters.Drop(DropReason.InvalidContent);
    }

    /// <summary>Handles an announcement that a neighbour passed on, with its origin's signature.</summary>
    public void Receive(HandedAnnouncement handed, PeerId via, NetworkName here)
    {
        if (!TryReceive(handed, via, here))
            verifier.Penalize(via, DropReason.InvalidContent, Misbehaviour.Malformed);
    }

    /// <summary>Decrypts the profiles that arrived before this peer had their key.</summary>
    public void ReadMissingProfiles()
    {
        foreach (MemberEntry member in _members.View.Entries)
        {
            if (member.Announcement is not { IsProven: true, Profile: null } announcement)
                continue;
            if (profiles.Read(announcement.Notice.Profile, announcement.Id) is not { } profile)
                continue;
            member.SetProfile(profile);
            _members.Invalidate();
            leaves.OnAlive(member.Announcement);
        }
    }

    private bool TryReceive(HandedAnnouncement handed, PeerId via, NetworkName here)
    {
        if (!DataFrameCodec.TryDecode(handed.Frame.Utf8, ProtocolLimits.Default, out DataFrame? frame, out _))
            return false;
        if (frame.Gossip is not { To: null, Subtype: Subtypes.Member } gossip || gossip.Network != here)
            return false;

        return TryHandle(new ReceivedNotice(gossip, via, IsVerified: false, TimeSpan.FromMilliseconds(handed.Left)));
    }

    /// <returns>False if the frame is not a valid notice.</returns>
    private bool TryHandle(ReceivedNotice received)
    {
        if (received.Frame.Utf8.Length > _settings.MaxBytes || !MemberNotice.TryRead(received.Frame.Content, out MemberNotice? notice, out _))
            return false;

        if (context.Managed?.Roster.IsMember(received.Frame.From) == false)
            return true;
        switch (notice)
        {
            case MemberNotice.Alive or MemberNotice.Gone when received.Frame.From.SameBytes(_mesh.Self):
                if (!own.IsEarlierIncarnation(notice) && verifier.Verify(received) == true)
                    own.Supersede(notice);
                break;
            case MemberNotice.Alive alive:
                OnAlive(received, alive);
                break;
            case MemberNotice.Suspect suspect:
                suspicions.OnSuspicion(received, suspect);
                break;
            case MemberNotice.Gone gone:
                OnGone(received, gone);
                break;
            case MemberNotice.RollCall call:
                suspicions.OnRollCall(received, call);
                break;
        }

        return true;
    }

    private void OnAlive(ReceivedNotice received, MemberNotice.Alive alive)
    {
        GossipFrame frame = received.Frame;
        RingPosition position = RingPosition.OfPeer(frame.From);
        if (!_members.View.IsNews(position, alive))
        {
            if (_members.View.FindLaterNotice(position, alive.Incarnation) is { IsAbsent: false } later)
                OnEarlierIncarnation(received, alive, later);

            // The router forwards a flooded announcement even if its member's leave notice has overtaken it.
            if (received.Left is null)
                leaveNotices.PassOn(frame.From, alive.Incarnation, received.Via, isOutOfOrder: true);
            return;
        }

        TimeSpan lease = TimeSpan.FromMilliseconds(alive.Lease);
        TimeSpan left = received.Left < lease ? received.Left.Value : lease;
        TimeSpan maxAge = lease - left + TimeSpan.FromTicks(Math.Min(left.Ticks, MaxTransitTime.Ticks)) + _settings.ClockTolerance;
        if (_clock.UnixTime - frame.Timestamp > maxAge.TotalMilliseconds)
        {
            if (alive.Profile.IsAbsent)
            {
                OnStale(received, alive);
                return;
            }

            // A service must be reachable with a wrong clock. In case this is a replay, the member holds no records and restores no old key.
            alive = alive with { Capabilities = alive.Capabilities.Remove(Capabilities.Dht), EncryptionKey = NewKeyOf(frame, alive) };
        }

        if (verifier.Verify(received) is { } isProven && (isProven || received.Left is null))
            Accept(new MemberAnnouncement(frame.From, alive, frame.ToJson(), isProven), received, left);
    }

    // The member may have restarted with an earlier clock. It needs its later notice, so that it can exceed that incarnation.
    private void OnEarlierIncarnation(ReceivedNotice received, MemberNotice.Alive alive, RawJson later)
    {
        PeerId member = received.Frame.From;
        if (member.SameBytes(received.Via))
        {
            if (context.Links.Find(received.Via) is { } link && link.Budget.TryTake(_clock.Now))
                link.Transfer.Send([new(later, Left: 1)]);
        }
        else if (received.Left is null && !_members.View.Knows(member) && verifier.Verify(received) == true)
        {
            contradictions.Schedule(new KnownMember(member, alive.Incarnation, alive.Sequence));
        }
    }

    // A replay and a slow clock look the same, so the origin does not become a member. Its key still counts: messages to it must be encrypted.
    private void OnStale(ReceivedNotice received, MemberNotice.Alive alive)
    {
        _mesh.Counters.Drop(DropReason.MemberStale);
        GossipFrame frame = received.Frame;
        if (NewKeyOf(frame, alive) is { } key && verifier.Verify(received) == true)
            _mesh.Ports.PeerKeys.Encryption.Learn(frame.From, key, (alive.Incarnation, frame.Timestamp));
    }

    private string? NewKeyOf(GossipFrame frame, MemberNotice.Alive alive) =>
        alive.EncryptionKey is { } key && _mesh.Ports.PeerKeys.Encryption.IsNewer(frame.From, key, (alive.Incarnation, frame.Timestamp)) ? key : null;

    private void Accept(MemberAnnouncement announcement, ReceivedNotice received, TimeSpan left)
    {
        MonotonicTime now = _clock.Now;
        int estimate = _members.Estimate;
        if (context.Managed is not null && !announcement.IsProven)
            return;
        if (announcement.IsProven && profiles.Read(announcement.Notice.Profile, announcement.Id) is { } profile)
            announcement = announcement with { Profile = context.Managed?.Access.Prove(announcement.Id, profile) ?? profile };
        bool isNew = announcement.IsProven && _seen.Note(RingPosition.OfPeer(announcement.Id), _settings.Rules.LeaseFor(estimate), now);
        bool wasConfirmed = _members.View.Find(announcement.Id) is { IsConfirmed: true };
        MemberVerdict verdict = _members.View.Alive(announcement, left, now);
        if (verdict is MemberVerdict.Joined or MemberVerdict.Returned)
            _members.RemoveGone(announcement.Id);
        if (announcement.IsProven && announcement.Notice.EncryptionKey is { } key)
            _mesh.Ports.PeerKeys.Encryption.Learn(announcement.Id, key, (announcement.Notice.Incarnation, received.Frame.Timestamp));
        if (announcement.IsProven && received.Frame.Signature is { } signature)
            _mesh.Ports.PeerKeys.Identity.Learn(announcement.Id, signature.Key);
        if (announcement.IsProven)
        {
            context.Router.Tell(new NetworkRouterProtocol.LearnRoute(
                announcement.Id, received.Via, announcement.Notice.Incarnation, announcement.Notice.Sequence, received.Frame.Id)
            {
                Timestamp = received.Frame.Timestamp,
            });
        }

        if (verdict is not (MemberVerdict.Unproven or MemberVerdict.Older))
            _mesh.Outdated.Observe(announcement.Id, announcement.Notice.Capabilities, announcement.Notice.Agent);

        // Leaves join and leave independently, and congestion makes members late, so neither indicates a merge.
        bool hasArrived = isNew || verdict == MemberVerdict.Returned;
        bool involvesLeaf = progress.IsServed || announcement.Notice.Capabilities.Contains(Capabilities.Leaf);
        if (hasArrived && !involvesLeaf && !_mesh.Sending.Queues.IsCongested)
            own.OnNewMember(announcement.Notice.Sequence, estimate);

        if (verdict == MemberVerdict.Unproven)
            _mesh.Counters.Drop(DropReason.MemberUnproven);
        if (!announcement.IsProven || verdict is MemberVerdict.NoRoom or MemberVerdict.Older)
            return;

        if (announcement.Profile is { } announced && context.Managed?.Clones.OnAnnounced(announcement.Id, announced.Run) == true)
            _mesh.Roster?.Tell(RosterProtocol.Changed.Instance);
        leaves.OnAlive(announcement);
        if (!wasConfirmed)
            progress.OnArrival();
        if (verdict != MemberVerdict.Renewed)
            own.OnRingChanged(announcement.Id);
    }

    private void OnGone(ReceivedNotice received, MemberNotice.Gone gone)
    {
        PeerId peer = received.Frame.From;
        if (!_members.View.IsNews(RingPosition.OfPeer(peer), gone) || verifier.Verify(received) is not { } isProven)
            return;
        own.OnRingChanged(peer);
        if (isProven)
            leaveNotices.Add(received.Frame, gone);
        if (!_members.View.Gone(peer, gone, isProven, received.Frame.ToJson()))
            return;
        leaveNotices.PassOn(peer, gone.Incarnation, received.Via, isOutOfOrder: received.Left is not null);
        _members.AddGone([peer]);
        if (!gone.IsFallback)
            _members.AddStopped(peer);
        leaves.OnGone([peer]);
    }
}
