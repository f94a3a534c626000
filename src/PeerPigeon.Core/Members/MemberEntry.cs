using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>An entry of the membership view: a member with its last announcement, lease and suspicion state.</summary>
/// <param name="position">Where on the ring.</param>
/// <param name="sampleRank">Its random rank for sampling. Members with the highest rank are evicted first.</param>
/// <param name="expiresAt">When its lease ends.</param>
internal sealed class MemberEntry(RingPosition position, ulong sampleRank, MemberAnnouncement announcement, MonotonicTime expiresAt)
{
    private MonotonicTime? _cutOffAt;
    private MemberFact? _fact;          // cached

    public RingPosition Position => position;

    public ulong SampleRank => sampleRank;

    public MemberAnnouncement Announcement { get; private set; } = announcement;

    public MonotonicTime ExpiresAt { get; private set; } = expiresAt;

    /// <summary>Whether it is a neighbour, whose liveness follows from its link.</summary>
    public bool IsLinked { get; set; }

    /// <summary>Whether the hub has reported the end of its session, and no new one.</summary>
    public bool HasLeftHub { get; set; }

    /// <summary>Whether this peer has lost a link to it, or found that link silent, since its last announcement.</summary>
    public bool HasFailedLink { get; set; }

    /// <summary>Whether a neighbour has reported, since its last announcement, that it has left the hub and does not answer.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Whether it has a place in the directory, and so is never evicted.</summary>
    public bool IsInDirectory { get; set; }

    /// <summary>False if this peer was cut off since the announcement arrived, and so may have missed the member's departure.</summary>
    public bool IsConfirmed => _cutOffAt is null;

    /// <summary>The current suspicion; null if it is not suspected.</summary>
    public Suspicion? Suspicion { get; private set; }

    public KnownMember Known => new(Announcement.Id, Announcement.Notice.Incarnation, Announcement.Notice.Sequence);

    public MemberFact Fact => _fact ??= new(
        Announcement.Id, Position,
        Announcement.IsProven ? Announcement.Notice.Capabilities : Announcement.Notice.Capabilities.Remove(Capabilities.Dht),
        Announcement.Notice.Agent,
        Suspicion is not null, Announcement.IsProven, Announcement.Notice.Incarnation)
    {
        Profile = Announcement.Profile,
        HasUnreadableProfile = IsUnreadable(Announcement),
        Buckets = Announcement.Notice.Buckets,
        SeenUntil = MonotonicTime.Earlier(_cutOffAt, Suspicion?.Since),
    };

    /// <summary>When its last announcement was made, as far as the lease shows.</summary>
    public MonotonicTime AnnouncedAt { get; private set; } = StartOf(announcement, expiresAt);

    /// <summary>Whether this peer can vouch for the member to a neighbour.</summary>
    public bool IsSound(MonotonicTime now) => this is { IsConfirmed: true, IsSilent: false, Suspicion: null } && ExpiresAt > now;

    /// <summary>Replaces the profile, because the roster has changed the member's roles.</summary>
    public void SetProfile(MemberProfile profile)
    {
        Announcement = Announcement with { Profile = profile };
        _fact = null;
    }

    /// <summary>Records that this peer is cut off.</summary>
    public void Unconfirm(MonotonicTime now)
    {
        _cutOffAt = _cutOffAt ?? now;
        _fact = null;
    }

    /// <summary>Ends its lease no later than the given time.</summary>
    public void LimitLease(MonotonicTime end) => ExpiresAt = MonotonicTime.Earlier(ExpiresAt, end);

    /// <summary>The member announced itself again.</summary>
    /// <returns>Whether anything but its lease is different now.</returns>
    public bool Renew(MemberAnnouncement announcement, MonotonicTime expiresAt)
    {
        MemberNotice.Alive before = Announcement.Notice, now = announcement.Notice;
        bool isChanged = Suspicion is not null || !IsConfirmed || before.Incarnation != now.Incarnation || before.Agent != now.Agent
            || !before.Capabilities.SequenceEqual(now.Capabilities) || IsUnreadable(announcement) != IsUnreadable(Announcement)
            || !(announcement.Profile?.IsSameVersion(Announcement.Profile) ?? Announcement.Profile is null);
        AnnouncedAt = StartOf(announcement, expiresAt);
        _cutOffAt = null;
        Announcement = announcement;
        ExpiresAt = expiresAt;
        Suspicion = null;
        _fact = null;
        HasFailedLink = false;
        IsSilent = false;
        return isChanged;
    }

    /// <summary>Marks the member as suspected.</summary>
    public Suspicion Suspect(MonotonicTime now)
    {
        if (Suspicion is null)
        {
            Suspicion = new(now);
            _fact = null;
        }

        return Suspicion;
    }

    private static bool IsUnreadable(MemberAnnouncement announcement) =>
        announcement is { IsProven: true, Profile: null, Notice.Profile.IsAbsent: false };

    private static MonotonicTime StartOf(MemberAnnouncement announcement, MonotonicTime expiresAt) =>
        MonotonicTime.Later(MonotonicTime.MinValue, expiresAt - TimeSpan.FromMilliseconds(announcement.Notice.Lease));
}

/// <summary>
/// When a member was first suspected of having failed, and by which peers. The timeout shrinks as more peers confirm it (Lifeguard).
/// </summary>
internal sealed class Suspicion(MonotonicTime since)
{
    private readonly SortedSet<PeerIdentity> _by = [];

    public MonotonicTime Since => since;

    public int Suspecters => _by.Count;

    public bool Add(PeerId by) => _by.Add(by);

    /// <summary>When the member is declared gone.</summary>
    /// <param name="rules">The suspicion timeouts.</param>
    /// <param name="factor">The local health multiplier: <see cref="OwnHealth"/>.</param>
    public MonotonicTime EndsAt(MemberRules rules, int factor) => since + (TimeoutFor(rules) * factor);

    private TimeSpan TimeoutFor(MemberRules rules)
    {
        if (Suspecters <= 1)
            return rules.SuspicionMax;
        double certainty = rules.Suspecters <= 1 ? 1 : Math.Log(Suspecters) / Math.Log(rules.Suspecters);
        return rules.SuspicionMax - ((rules.SuspicionMax - rules.SuspicionMin) * Math.Min(1, certainty));
    }
}
