using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>One member's partial view of its network: its neighbours, the nearest members on each side of the ring, and a random sample.</summary>
/// <remarks>
/// The view is bounded for any input. Ring slots go to the nearest members, which depends only on key hashes. The sampling rank depends on a local
/// secret, so announcing often gives no advantage. Unverified members have separate slots. The caller verifies signatures and passes the current
/// time.
/// </remarks>
internal sealed class MemberView
{
    private readonly MemberRules _rules;
    private readonly RingPosition _self;
    private readonly ulong _rankSeed;
    private readonly MemberRing _ring;
    private readonly List<MemberEntry> _unproven = [];         // by arrival
    private readonly Departures _departures;
    private readonly SortedSet<RingPosition> _links = [];

    /// <summary>Creates an empty view.</summary>
    /// <param name="self">The local peer.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="random">The source of the secret for sampling.</param>
    public MemberView(PeerId self, MemberRules rules, Random random)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(random);
        _rules = rules;
        _self = RingPosition.OfPeer(self);
        _ring = new(_self, rules);
        _departures = new(rules.Departed);
        _rankSeed = (ulong)random.NextInt64();
    }

    /// <summary>Members remembered.</summary>
    public int Count => _ring.Count + _unproven.Count;

    /// <summary>Increases whenever the result of <see cref="Members"/> changes.</summary>
    public long Version { get; private set; }

    /// <summary>Whether an announcement is newer than what is known. Call it before the more expensive signature check.</summary>
    public bool IsNews(RingPosition position, MemberNotice notice)
    {
        ArgumentNullException.ThrowIfNull(notice);
        return position != _self
            && (_departures.Find(position) is not { } last || notice.IsNewerThan(last))
            && (_ring.Find(position) is not { } held || notice.IsNewerThan(held.Known) || Confirms(notice, held));
    }

    /// <summary>Whether the peer is a verified member of the view, and so can be suspected.</summary>
    public bool Knows(PeerId peer) => _ring.Find(RingPosition.OfPeer(peer)) is not null;

    /// <summary>Applies a member's announcement.</summary>
    /// <param name="told">The announcement; if it is signed, the caller has verified it.</param>
    /// <param name="left">The remaining time of its lease.</param>
    /// <param name="now">The time.</param>
    public MemberVerdict Alive(MemberAnnouncement told, TimeSpan left, MonotonicTime now)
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

        var member = new MemberEntry(position, SampleRankOf(position), told, now + left) { IsLinked = _links.Contains(position) };
        if (_ring.Add(member) == member)
            return MemberVerdict.NoRoom;
        Version++;
        return returns ? MemberVerdict.Returned : MemberVerdict.Joined;
    }

    /// <summary>Applies a leave notice. An unverified notice removes only an unverified member.</summary>
    /// <returns>Whether it was remembered.</returns>
    public bool Gone(PeerId peer, MemberNotice.Gone notice, bool isProven) => Gone(peer, notice, isProven, frame: default);

    /// <summary>The same, with the notice's signed frame for <see cref="FindLaterNotice"/>.</summary>
    internal bool Gone(PeerId peer, MemberNotice.Gone notice, bool isProven, RawJson frame)
    {
        ArgumentNullException.ThrowIfNull(notice);
        RingPosition position = RingPosition.OfPeer(peer);
        if (!isProven)
            return Changed(_unproven.RemoveAll(other => other.Position == position && notice.IsNewerThan(other.Known)) > 0);
        if (!IsNews(position, notice))
            return false;
        _departures.Add(position, new(peer, notice.Incarnation, notice.Sequence), LastAnnouncementOf(position), frame);
        return Changed(_ring.Find(position) is { } held && _ring.Remove(held));
    }

    /// <summary>Records an opened link. The member stays in the view while the link is open.</summary>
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

    /// <summary>The current members, ordered by ring position.</summary>
    public ImmutableArray<MemberFact> Members()
    {
        IEnumerable<MemberEntry> all = _unproven.Count == 0 ? _ring : _ring.Concat(_unproven).OrderBy(member => member.Position);
        return [.. all.Select(member => member.Fact)];
    }

    /// <summary>The network size, including this peer: exact while the view holds all members, otherwise estimated from the ring density.</summary>
    public int Estimate(MonotonicTime now) => Math.Max(Count + 1, _ring.Estimate(now) ?? 0);

    /// <summary>Applies one member's suspicion that another has failed.</summary>
    /// <param name="notice">The suspected member, and the last announcement that the suspicion covers.</param>
    /// <param name="by">The verified sender of the suspicion.</param>
    /// <param name="now">The time.</param>
    public SuspicionVerdict Suspect(MemberNotice.Suspect notice, PeerId by, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(notice);
        if (_ring.Find(RingPosition.OfPeer(notice.Peer)) is not { } held)
            return SuspicionVerdict.Unknown;
        if (held.Announcement.Notice.IsNewerThan(new KnownMember(notice.Peer, notice.Incarnation, notice.Sequence)))
            return SuspicionVerdict.Refuted;
        if (held.IsLinked)
            return SuspicionVerdict.Linked;
        Changed(held.Suspicion is null);
        Suspicion suspicion = held.Suspect(now);
        return suspicion.Suspecters < _rules.Suspecters && suspicion.Add(by) ? SuspicionVerdict.Noted : SuspicionVerdict.Known;
    }

    /// <summary>Creates the suspicion to broadcast for a member whose link was lost and not replaced.</summary>
    /// <returns>Null if the member is unknown, is linked again, or is already suspected by enough others.</returns>
    public MemberNotice.Suspect? Doubt(PeerId peer) =>
        _ring.Find(RingPosition.OfPeer(peer)) is { IsLinked: false } held && (held.Suspicion?.Suspecters ?? 0) < _rules.Suspecters
            ? new(held.Announcement.Id, held.Announcement.Notice.Incarnation, held.Announcement.Notice.Sequence)
            : null;

    /// <summary>When <see cref="End"/> must be called next; null if no member can expire.</summary>
    /// <param name="factor">The multiplier for suspicion timeouts: <see cref="OwnHealth"/>.</param>
    public MonotonicTime? NextEnd(int factor)
    {
        MonotonicTime next = MonotonicTime.MaxValue;
        foreach (MemberEntry member in _ring)
            next = MonotonicTime.Earlier(next, EndOf(member, factor));
        foreach (MemberEntry member in _unproven)
            next = MonotonicTime.Earlier(next, EndOf(member, factor));
        return next == MonotonicTime.MaxValue ? null : next;
    }

    /// <summary>Suspects members whose lease has expired, and removes those whose suspicion has timed out.</summary>
    /// <returns>The removed members.</returns>
    public ImmutableArray<PeerId> End(int factor, MonotonicTime now)
    {
        MemberEntry[] ended = [.. _unproven.Concat(_ring).Where(member => EndOf(member, factor) <= now)];
        ImmutableArray<PeerId>.Builder gone = ImmutableArray.CreateBuilder<PeerId>();
        foreach (MemberEntry member in ended)
        {
            Version++;
            if (member is { Announcement.IsProven: true, Suspicion: null })
            {
                member.Suspect(now);
                continue;
            }

            gone.Add(member.Announcement.Id);
            if (!_unproven.Remove(member))
                DeclareGone(member);
        }

        return gone.DrainToImmutable();
    }

    /// <summary>The known version of each verified member, not including this peer.</summary>
    public ImmutableArray<KnownMember> Known() => [.. Confirmed().Take(MemberExchange.MaxDigest)];

    /// <summary>The verified members.</summary>
    internal IEnumerable<MemberEntry> Entries => _ring;

    /// <inheritdoc cref="MemberRing.IsPartial" />
    internal bool IsPartial => _ring.IsPartial;

    internal MemberEntry? Find(PeerId peer) => _ring.Find(RingPosition.OfPeer(peer));

    /// <inheritdoc cref="MemberRing.IsNear" />
    internal bool IsNear(PeerId peer) => _ring.IsNear(RingPosition.OfPeer(peer));

    /// <summary>Removes a verified member that is presumed to have failed.</summary>
    internal void DeclareGone(MemberEntry member)
    {
        Evict(member);

        // A peer that was cut off has no evidence against the member, and must accept its announcement again.
        if (member.IsConfirmed)
            _departures.Add(member.Position, member.Known, member.Announcement);
    }

    /// <summary>Removes a member without a tombstone, because it is not known to be gone.</summary>
    internal void Evict(MemberEntry member) => Changed(_ring.Remove(member));

    /// <summary>Lets the last announcement of a departed member list it again.</summary>
    internal void RemoveTombstone(PeerId peer) => _departures.Remove(RingPosition.OfPeer(peer));

    /// <summary>Marks a member as suspected by this peer only.</summary>
    internal void Suspect(MemberEntry member, MonotonicTime now)
    {
        Changed(member.Suspicion is null);
        member.Suspect(now);
    }

    /// <inheritdoc cref="Departures.AreManyIn" />
    internal bool HasManyDeparted(ImmutableArray<KnownMember> known) => _departures.AreManyIn(known);

    /// <summary>The versions of all members that need not be sent again.</summary>
    internal IEnumerable<KnownMember> Confirmed() => _ring.Where(member => member.IsConfirmed).Select(member => member.Known);

    /// <inheritdoc cref="MemberExchange.DirectoryLackedBy" />
    internal IEnumerable<MemberEntry> DirectoryLackedBy(PeerId neighbour, LinkControl.KnownMembers digest, MonotonicTime now) =>
        MemberExchange.DirectoryLackedBy(neighbour, digest, _ring, now);

    /// <summary>The most recently departed members, so that neighbours do not offer them again.</summary>
    public ImmutableArray<KnownMember> LastGone() => _departures.Newest();

    /// <summary>
    /// Creates suspicions for departed members that a neighbour still lists with no newer version; it may have been unreachable when they left. A
    /// live member refutes the suspicion. Each member is reported at most once a minute.
    /// </summary>
    public ImmutableArray<MemberNotice.Suspect> Contradict(ImmutableArray<KnownMember> known, MonotonicTime now) =>
        _departures.SuspectDeparted(known, now);

    /// <summary>
    /// The announcements that a neighbour seems to lack: newer versions of members it knows, members near it, and any others while it has room.
    /// </summary>
    /// <param name="neighbour">The recipient.</param>
    /// <param name="known">The member versions that it reported.</param>
    /// <param name="now">The time.</param>
    public ImmutableArray<HandedAnnouncement> LackedBy(PeerId neighbour, ImmutableArray<KnownMember> known, MonotonicTime now) =>
        MemberExchange.LackedBy(neighbour, known, _ring, _rules, now);

    /// <summary>A notice that a member signed in a later incarnation, which it has to exceed; absent if there is none.</summary>
    internal RawJson FindLaterNotice(RingPosition position, long incarnation) => _ring.Find(position)?.Announcement is { } held
        ? held.Notice.Incarnation > incarnation ? held.Frame : default
        : _departures.FindLaterNotice(position, incarnation);

    // The last verified announcement of a member that is here or has departed.
    private MemberAnnouncement? LastAnnouncementOf(RingPosition position) =>
        _ring.Find(position)?.Announcement ?? _departures.AnnouncementOf(position);

    private static bool Confirms(MemberNotice notice, MemberEntry held) => !held.IsConfirmed && notice is MemberNotice.Alive
        && (notice.Incarnation, notice.Sequence) == (held.Known.Incarnation, held.Known.Sequence);

    private MemberVerdict AliveWithoutProof(MemberAnnouncement announcement, RingPosition position, TimeSpan left, MonotonicTime now)
    {
        if (_ring.Find(position) is not null || _departures.Find(position) is not null)
            return MemberVerdict.Unproven;
        if (_unproven.Find(other => other.Position == position) is { } known)
            return announcement.Notice.IsNewerThan(known.Known) ? Renew(known, announcement, now + left) : MemberVerdict.Older;
        if (_unproven.Count >= _rules.Unproven)
            return MemberVerdict.NoRoom;
        _unproven.Add(new(position, SampleRankOf(position), announcement, now + left));
        Version++;
        return MemberVerdict.Joined;
    }

    private MemberVerdict Renew(MemberEntry member, MemberAnnouncement announcement, MonotonicTime expiresAt)
    {
        Changed(member.Renew(announcement, expiresAt));
        if (member.IsInDirectory != announcement.Profile is not null)
            Changed(_ring.Classify(member) is not null);
        return MemberVerdict.Renewed;
    }

    // A neighbour never expires, because its link shows that it is alive.
    private MonotonicTime EndOf(MemberEntry member, int factor) =>
        member.IsLinked ? MonotonicTime.MaxValue : member.Suspicion?.EndsAt(_rules, factor) ?? member.ExpiresAt;

    private bool Changed(bool isChanged)
    {
        Version += isChanged ? 1 : 0;
        return isChanged;
    }

    private ulong SampleRankOf(RingPosition position)
    {
        ulong mixed = (position.Prefix ^ _rankSeed) * 0x9E3779B97F4A7C15UL;
        mixed = (mixed ^ (mixed >> 32)) * 0xBF58476D1CE4E5B9UL;
        return mixed ^ (mixed >> 29);
    }
}
