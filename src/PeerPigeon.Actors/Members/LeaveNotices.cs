using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Keeps the latest signed leave notices, and hands them to the neighbours that their flood has missed.</summary>
/// <remarks>
/// A flood skips the peers that joined after it began. They can still get an earlier announcement of the member, from a neighbour's list or from a
/// slower flood, and would then list the member until a suspicion has timed out.
/// </remarks>
internal sealed class LeaveNotices(MeshSettings settings, MemberList members, MemberLinks links, LinkQueues queues, IActorClock clock)
{
    // A neighbour with an older link was already a member when the notices that are still spreading were sent.
    private static readonly TimeSpan NewLinkAge = TimeSpan.FromSeconds(30);

    private readonly TwoGenerationDictionary<PeerIdentity, Kept> _kept = new(128);

    private int MaxHanded => settings.Members.Rules.HandedOn;

    /// <summary>Keeps a verified notice.</summary>
    public void Add(GossipFrame frame, MemberNotice.Gone notice) => _kept.Set(frame.From, new(notice.Incarnation, frame.ToJson()));

    /// <summary>Hands a member's notice to the new neighbours, which may have learned of the member from this peer.</summary>
    /// <param name="via">The neighbour that has prompted this, and is left out.</param>
    /// <param name="isOutOfOrder">Whether the router may offer an announcement of the member to later neighbours without the notice.</param>
    public void PassOn(PeerId member, long incarnation, PeerId via, bool isOutOfOrder)
    {
        if (Find(member, incarnation) is not { } kept)
            return;
        if (isOutOfOrder)
            kept.OfferedUntil ??= clock.Now + settings.Gossip.HistoryAge;
        foreach (MemberLink link in links.With(LinkRole.Peer).Where(link => clock.Now - link.OpenedAt < NewLinkAge && !link.Peer.SameBytes(via)))
            SendOnce(link, [kept]);
    }

    /// <summary>Hands a new neighbour the notices that it needs to reject the announcements on which it catches up.</summary>
    public void OnLinkUp(MemberLink link) =>
        SendOnce(link, _kept.Young.Values.Concat(_kept.Old.Values).Where(kept => clock.Now < kept.OfferedUntil));

    /// <summary>Hands a neighbour the notices of the members that its digest still lists.</summary>
    /// <returns>The other members of the digest.</returns>
    public ImmutableArray<KnownMember> Correct(MemberLink link, ImmutableArray<KnownMember> listed)
    {
        List<HandedAnnouncement> notices = [];
        ImmutableArray<KnownMember>.Builder others = ImmutableArray.CreateBuilder<KnownMember>(listed.Length);
        foreach (KnownMember member in listed)
        {
            if (notices.Count < MaxHanded && Find(member.Id, member.Incarnation) is { } kept)
                notices.Add(kept.Handed);
            else
                others.Add(member);
        }

        link.Transfer.Send(notices);
        return others.DrainToImmutable();
    }

    // A congested line leaves the repair to the comparison of the member lists.
    private void SendOnce(MemberLink link, IEnumerable<Kept> notices)
    {
        if (queues.IsCongested)
            return;
        Kept[] unsent = [.. notices.Where(kept => !kept.Recipients.Contains(link.Peer)).Take(MaxHanded)];
        foreach (Kept kept in unsent)
            kept.Recipients.Add(link.Peer);
        link.Transfer.Send(unsent.Select(kept => kept.Handed));
    }

    // A member that is listed with an earlier incarnation may be running again with an earlier clock, so only a suspicion may remove it.
    private Kept? Find(PeerId member, long incarnation) =>
        _kept.TryGetValue(member, out Kept? kept) && kept.Incarnation == incarnation && !members.View.Knows(member) ? kept : null;

    private sealed class Kept(long incarnation, RawJson frame)
    {
        public long Incarnation => incarnation;

        public HandedAnnouncement Handed => new(frame, Left: 0);

        /// <summary>Until when new neighbours get it; null if they do not need it.</summary>
        public MonotonicTime? OfferedUntil { get; set; }

        /// <summary>The neighbours that it was passed on to, so that replayed announcements cause no further traffic.</summary>
        public HashSet<PeerIdentity> Recipients { get; } = [];
    }
}
