using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Tombstones for departed members, so that stale announcements cannot add them again. Bounded; the oldest is evicted first.</summary>
internal sealed class Departures(int capacity)
{
    private const int MaxReported = 16;
    private const int MaxSuspicions = 8;
    private static readonly TimeSpan SuspicionInterval = TimeSpan.FromSeconds(60);

    private readonly SortedDictionary<RingPosition, Departure> _byPosition = [];
    private readonly List<RingPosition> _inOrder = [];

    /// <summary>The last known version of a departed member; null if it is not known to have departed.</summary>
    public KnownMember? Find(RingPosition position) => _byPosition.GetValueOrDefault(position)?.Last;

    /// <summary>The last announcement that a departed member signed, if it is remembered.</summary>
    public MemberAnnouncement? AnnouncementOf(RingPosition position) => _byPosition.GetValueOrDefault(position)?.Announcement;

    /// <summary>A notice that a departed member signed in a later incarnation, which it has to exceed; absent if there is none.</summary>
    public RawJson FindLaterNotice(RingPosition position, long incarnation) => _byPosition.GetValueOrDefault(position) switch
    {
        { LeaveNotice.IsAbsent: false } departure when departure.Last.Incarnation > incarnation => departure.LeaveNotice,
        { Announcement: { } signed } when signed.Notice.Incarnation > incarnation => signed.Frame,
        _ => default,
    };

    /// <param name="last">Its last known version.</param>
    /// <param name="leaveNotice">The frame in which it has left. It is kept only if no announcement has that incarnation.</param>
    public void Add(RingPosition position, KnownMember last, MemberAnnouncement? announcement = null, RawJson leaveNotice = default)
    {
        if (!_byPosition.ContainsKey(position))
            _inOrder.Add(position);
        _byPosition[position] = new(last, announcement, announcement?.Notice.Incarnation == last.Incarnation ? default : leaveNotice);
        if (_inOrder.Count > capacity)
            Remove(_inOrder[0]);
    }

    /// <summary>Removes the tombstone of a member that has returned.</summary>
    public bool Remove(RingPosition position) => _byPosition.Remove(position) && _inOrder.Remove(position);

    /// <summary>The most recently departed members.</summary>
    public ImmutableArray<KnownMember> Newest() =>
        [.. _inOrder.TakeLast(MaxReported).Select(position => _byPosition[position].Last)];

    /// <summary>Whether a neighbour lists more departed members than one exchange can suspect, as after a partition has healed.</summary>
    public bool AreManyIn(ImmutableArray<KnownMember> known) =>
        known.Count(theirs => Find(RingPosition.OfPeer(theirs.Id)) is { } last && !theirs.IsNewerThan(last)) > MaxSuspicions;

    /// <summary>Creates suspicions for departed members that a neighbour still lists, at most once a minute for each.</summary>
    public ImmutableArray<MemberNotice.Suspect> SuspectDeparted(ImmutableArray<KnownMember> known, MonotonicTime now)
    {
        ImmutableArray<MemberNotice.Suspect>.Builder suspects = ImmutableArray.CreateBuilder<MemberNotice.Suspect>();
        foreach (KnownMember theirs in known)
        {
            if (suspects.Count >= MaxSuspicions)
                break;
            if (!_byPosition.TryGetValue(RingPosition.OfPeer(theirs.Id), out Departure? departure)
                || theirs.IsNewerThan(departure.Last) || now < departure.NextReportAt)
            {
                continue;
            }

            departure.NextReportAt = now + SuspicionInterval;
            suspects.Add(new(departure.Last.Id, theirs.Incarnation, Math.Max(1, theirs.Sequence))
            {
                Superseding = FindLaterNotice(RingPosition.OfPeer(theirs.Id), theirs.Incarnation),
            });
        }

        return suspects.DrainToImmutable();
    }

    /// <summary>The tombstone of one member.</summary>
    private sealed class Departure(KnownMember last, MemberAnnouncement? announcement, RawJson leaveNotice)
    {
        public KnownMember Last => last;

        public MemberAnnouncement? Announcement => announcement;

        public RawJson LeaveNotice => leaveNotice;

        public MonotonicTime NextReportAt { get; set; } = MonotonicTime.MinValue;
    }
}
