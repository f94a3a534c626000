namespace PeerPigeon.Core;

/// <summary>The membership settings, <c>peerpigeon.members</c>, as documented in <c>reference.conf</c>.</summary>
internal sealed record MemberRules
{
    /// <summary>Nearest members that are remembered on each side of the ring.</summary>
    public int Ring { get; init; } = 16;

    /// <summary>The size of the random sample of other members.</summary>
    public int Sample { get; init; } = 32;

    /// <summary>The number of members with a profile that are kept in addition to the ring and the sample.</summary>
    internal int Directory { get; init; } = 4096;

    /// <summary>The maximum number of members without a verified id.</summary>
    public int Unproven { get; init; } = 16;

    /// <summary>The number of departed members remembered, so that stale announcements cannot add them again.</summary>
    public int Departed { get; init; } = 4096;

    /// <summary>The number of member hashes remembered in order to detect that two partitions have merged.</summary>
    public int Heard { get; init; } = 4096;

    /// <summary>The minimum interval between periodic announcements.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(6);

    /// <summary>The interval per member. It applies once the total exceeds the minimum interval.</summary>
    public TimeSpan IntervalPerMember { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The time to refute a suspicion that many members have confirmed.</summary>
    public TimeSpan SuspicionMin { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time to refute a suspicion that only one member has raised.</summary>
    public TimeSpan SuspicionMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The number of suspecting peers at which the suspicion timeout reaches its minimum.</summary>
    public int Suspecters { get; init; } = 4;

    /// <summary>How long a lost link may be replaced before the member at its other end is suspected.</summary>
    public TimeSpan LinkGracePeriod { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Shortest pause between two refutations.</summary>
    public TimeSpan RefutePause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of announcements sent to a neighbour in one exchange.</summary>
    public int HandedOn { get; init; } = 64;

    /// <summary>The capacity of the view, not counting neighbours.</summary>
    public int Capacity => (2 * Ring) + Sample;

    /// <summary>The announcement interval for a network of this size, before jitter.</summary>
    public TimeSpan PauseFor(int members)
    {
        TimeSpan pause = IntervalPerMember * members;
        return pause > Interval ? pause : Interval;
    }

    /// <summary>The lease of an announcement in a network of this size: three of the longest intervals plus 30 seconds.</summary>
    public TimeSpan LeaseFor(int members)
    {
        TimeSpan lease = (PauseFor(members) * 3 * AnnouncePlan.LongestJitter) + TimeSpan.FromSeconds(30);
        return lease < MaxLease ? lease : MaxLease;
    }

    /// <summary>The same rules with frequent announcements, whose traffic per link does not depend on the network size.</summary>
    internal MemberRules Frequent => Interval <= FrequentInterval ? this : this with { Interval = FrequentInterval };

    private static TimeSpan FrequentInterval { get; } = TimeSpan.FromSeconds(60);

    private static TimeSpan MaxLease { get; } = TimeSpan.FromMilliseconds(Protocol.MemberNotice.MaxLease);
}
