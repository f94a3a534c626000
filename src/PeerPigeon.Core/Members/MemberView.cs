using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Whom one member knows to be in its network: its neighbours, the nearest on each side of the ring, and a few drawn by lot.</summary>
/// <remarks>
/// Bounded whatever is announced: a slot on the ring goes to who stands nearer, which only the hash of a key decides, and the lot of a member
/// follows from a number that nobody else knows, so that announcing oneself often does not help. Members without proof have slots of their own.
/// What is told here has been verified; time comes with every call.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemberView
{
    private readonly MemberRules _rules;
    private readonly RingPosition _self;
    private readonly ulong _lots;
    private readonly MemberRing _ring;
    private readonly List<HeldMember> _unproven = [];         // by arrival
    private readonly Departures _departures;
    private readonly SortedSet<RingPosition> _links = [];

    /// <summary>Knows nobody.</summary>
    /// <param name="self">Who we are.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="random">The source of the lots.</param>
    public MemberView(PeerId self, MemberRules rules, Random random)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(random);
        _rules = rules;
        _self = RingPosition.OfPeer(self);
        _ring = new(_self, rules);
        _departures = new(rules.Departed);
        _lots = (ulong)random.NextInt64();
    }

    /// <summary>Members remembered.</summary>
    public int Count => _ring.Count + _unproven.Count;

    /// <summary>Grows whenever <see cref="Members"/> would tell something else than before.</summary>
    public long Version { get; private set; }

    /// <summary>Links with members that stand.</summary>
    public int Links => _links.Count;

    /// <summary>Whether an announcement would tell anything; asked before its signature is checked, which costs more.</summary>
    public bool IsNews(RingPosition position, MemberNotice notice)
    {
        ArgumentNullException.ThrowIfNull(notice);
        return position != _self
            && (_departures.Find(position) is not { } last || notice.IsNewerThan(last))
            && (_ring.Find(position) is not { } held || notice.IsNewerThan(held.Known));
    }

    /// <summary>Whether the member is among those whom a suspicion may be about.</summary>
    public bool Knows(PeerId peer) => _ring.Find(RingPosition.OfPeer(peer)) is not null;

    /// <summary>A member says that it is here.</summary>
    /// <param name="told">Its word, verified unless it is not proven.</param>
    /// <param name="left">What is left of its lease.</param>
    /// <param name="now">The time.</param>
    public MemberVerdict Alive(MemberAnnouncement told, TimeSpan left, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(told);
        RingPosition position = RingPosition.OfPeer(told.Id);
        if (!told.IsProven)
            return AliveWithoutProof(told, position, left, now);
        if (!IsNews(position, told.Notice))
            return MemberVerdict.Older;
        _unproven.RemoveAll(other => other.Position == position);
        bool returns = _departures.Remove(position);
        if (_ring.Find(position) is { } held)
            return Renew(held, told, now + left);

        var member = new HeldMember(position, Lot(position), told, now + left) { IsLinked = _links.Contains(position) };
        if (_ring.Add(member) == member)
            return MemberVerdict.NoRoom;
        Version++;
        return returns ? MemberVerdict.Returned : MemberVerdict.Joined;
    }

    /// <summary>A member says that it leaves; without proof, only one without proof is believed to.</summary>
    /// <returns>Whether it was remembered.</returns>
    public bool Gone(PeerId peer, MemberNotice.Gone notice, bool isProven)
    {
        ArgumentNullException.ThrowIfNull(notice);
        RingPosition position = RingPosition.OfPeer(peer);
        if (!isProven)
            return Changed(_unproven.RemoveAll(other => other.Position == position && notice.IsNewerThan(other.Known)) > 0);
        if (!IsNews(position, notice))
            return false;
        _departures.Add(position, new(peer, notice.Incarnation, notice.Sequence), LastAnnouncementOf(position));
        return Changed(_ring.Find(position) is { } held && _ring.Remove(held));
    }

    /// <summary>A link with a member opened: it is remembered for as long as the link stands.</summary>
    public void Linked(PeerId peer)
    {
        RingPosition position = RingPosition.OfPeer(peer);
        _links.Add(position);
        if (_ring.Find(position) is { } held)
            held.IsLinked = true;
    }

    /// <summary>A link with a member ended.</summary>
    public void Unlinked(PeerId peer)
    {
        RingPosition position = RingPosition.OfPeer(peer);
        _links.Remove(position);
        if (_ring.Find(position) is not { } held)
            return;
        held.IsLinked = false;
        Changed(_ring.MakeRoom() is not null);
    }

    /// <summary>Who is here, by position.</summary>
    public ImmutableArray<MemberFact> Members()
    {
        IEnumerable<HeldMember> all = _unproven.Count == 0 ? _ring : _ring.Concat(_unproven).OrderBy(member => member.Position);
        return [.. all.Select(member => member.Fact)];
    }

    /// <summary>How many members the network has, ourselves included: counted while all fit in, else by how dense the ring is around us.</summary>
    public int Estimate(DateTimeOffset now) => Math.Max(Count + 1, _ring.Estimate(now) ?? 0);

    /// <summary>A member believes that another may be gone.</summary>
    /// <param name="notice">Whom, and up to which announcement.</param>
    /// <param name="by">Who says so; proven.</param>
    /// <param name="now">The time.</param>
    public SuspicionVerdict Suspect(MemberNotice.Suspect notice, PeerId by, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(notice);
        if (_ring.Find(RingPosition.OfPeer(notice.Peer)) is not { } held)
            return SuspicionVerdict.Unknown;
        if (held.Told.Notice.IsNewerThan(new KnownMember(notice.Peer, notice.Incarnation, notice.Sequence)))
            return SuspicionVerdict.Refuted;
        if (held.IsLinked)
            return SuspicionVerdict.Linked;
        Changed(held.Suspicion is null);
        Suspicion suspicion = held.Suspect(now);
        return suspicion.Suspecters < _rules.Suspecters && suspicion.Add(by) ? SuspicionVerdict.Noted : SuspicionVerdict.Known;
    }

    /// <summary>What is to be said of a member whose link was lost and not replaced.</summary>
    /// <returns>Null: nothing, for it is not known, is linked again, or enough others say it already.</returns>
    public MemberNotice.Suspect? Doubt(PeerId peer) =>
        _ring.Find(RingPosition.OfPeer(peer)) is { IsLinked: false } held && (held.Suspicion?.Suspecters ?? 0) < _rules.Suspecters
            ? new(held.Told.Id, held.Told.Notice.Incarnation, held.Told.Notice.Sequence)
            : null;

    /// <summary>When <see cref="End"/> has something to do next; null: nobody is remembered who may go.</summary>
    /// <param name="factor">By how much suspicions last longer: <see cref="OwnHealth"/>.</param>
    public DateTimeOffset? NextEnd(int factor)
    {
        DateTimeOffset next = DateTimeOffset.MaxValue;
        foreach (HeldMember member in _ring)
            next = Times.Earlier(next, EndOf(member, factor));
        foreach (HeldMember member in _unproven)
            next = Times.Earlier(next, EndOf(member, factor));
        return next == DateTimeOffset.MaxValue ? null : next;
    }

    /// <summary>Whoever let its lease end is suspected; whoever was suspected for long enough is gone.</summary>
    /// <returns>Who is gone.</returns>
    public ImmutableArray<PeerId> End(int factor, DateTimeOffset now)
    {
        HeldMember[] ended = [.. _unproven.Concat(_ring).Where(member => EndOf(member, factor) <= now)];
        ImmutableArray<PeerId>.Builder gone = ImmutableArray.CreateBuilder<PeerId>();
        foreach (HeldMember member in ended)
        {
            Version++;
            if (member is { Told.IsProven: true, Suspicion: null })
            {
                member.Suspect(now);
                continue;
            }

            gone.Add(member.Told.Id);
            if (!_unproven.Remove(member) && _ring.Remove(member))
                _departures.Add(member.Position, member.Known, member.Told);
        }

        return gone.DrainToImmutable();
    }

    /// <summary>How much is known of those who are here, who knows it being left out.</summary>
    public ImmutableArray<KnownMember> Known() => [.. _ring.Select(member => member.Known).Take(KnownMember.MaxCount - 1)];

    /// <summary>The last who went, so that nobody offers them again.</summary>
    public ImmutableArray<KnownMember> LastGone() => _departures.Newest();

    /// <summary>
    /// Whom to suspect, since a neighbour knows of them no more than we did when they went: it may have been out of reach then. Whoever is here
    /// all the same says so, and each is told of once a minute at most.
    /// </summary>
    public ImmutableArray<MemberNotice.Suspect> Contradict(ImmutableArray<KnownMember> known, DateTimeOffset now) =>
        _departures.Contradict(known, now);

    /// <summary>
    /// The announcements that a neighbour seems to lack: newer ones of those whom it knows, those near to it, and any while it has room.
    /// </summary>
    /// <param name="neighbour">Who is told.</param>
    /// <param name="known">What it says that it knows.</param>
    /// <param name="now">The time.</param>
    public ImmutableArray<HandedAnnouncement> LackedBy(PeerId neighbour, ImmutableArray<KnownMember> known, DateTimeOffset now) =>
        MemberExchange.LackedBy(neighbour, known, _ring, _rules, now);

    /// <summary>The last verified announcement of a member that is here or has departed.</summary>
    internal MemberAnnouncement? LastAnnouncementOf(RingPosition position) => _ring.Find(position)?.Told ?? _departures.AnnouncementOf(position);

    private MemberVerdict AliveWithoutProof(MemberAnnouncement told, RingPosition position, TimeSpan left, DateTimeOffset now)
    {
        if (_ring.Find(position) is not null || _departures.Find(position) is not null)
            return MemberVerdict.Unproven;
        if (_unproven.Find(other => other.Position == position) is { } known)
            return told.Notice.IsNewerThan(known.Known) ? Renew(known, told, now + left) : MemberVerdict.Older;
        if (_unproven.Count >= _rules.Unproven)
            return MemberVerdict.NoRoom;
        _unproven.Add(new(position, Lot(position), told, now + left));
        Version++;
        return MemberVerdict.Joined;
    }

    private MemberVerdict Renew(HeldMember member, MemberAnnouncement told, DateTimeOffset expiresAt)
    {
        Changed(member.Renew(told, expiresAt));
        return MemberVerdict.Renewed;
    }

    // A neighbour's link tells whether it lives, so nothing ends for it.
    private DateTimeOffset EndOf(HeldMember member, int factor) =>
        member.IsLinked ? DateTimeOffset.MaxValue : member.Suspicion?.EndsAt(_rules, factor) ?? member.ExpiresAt;

    private bool Changed(bool isSo)
    {
        Version += isSo ? 1 : 0;
        return isSo;
    }

    private ulong Lot(RingPosition position)
    {
        ulong mixed = (position.Prefix ^ _lots) * 0x9E3779B97F4A7C15UL;
        mixed = (mixed ^ (mixed >> 32)) * 0xBF58476D1CE4E5B9UL;
        return mixed ^ (mixed >> 29);
    }
}
