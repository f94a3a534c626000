using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Schedules a member's announcements: one on joining, a second shortly after, early ones when others need them, and otherwise only to
/// renew its lease.
/// </summary>
internal sealed class AnnouncePlan
{
    /// <summary>The largest jitter factor applied to the announcement interval.</summary>
    public const double LongestJitter = 1.2;

    private const double ShortestJitter = 0.8;
    private static readonly TimeSpan FirstWithin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SecondAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SecondWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortestSpread = TimeSpan.FromSeconds(2);

    private readonly MemberRules _rules;
    private readonly Random _random;
    private MonotonicTime _last;
    private MonotonicTime _nextExpediteAt;
    private MonotonicTime _countingSince;
    private int _unknownMembers;
    private bool _isSecond;
    private bool _isExpedited;

    /// <summary>Creates a schedule with no announcement due.</summary>
    public AnnouncePlan(MemberRules rules, Random random)
    {
        _rules = rules;
        _random = random;
    }

    /// <summary>When to announce; null: not at all.</summary>
    public MonotonicTime? Due { get; private set; }

    /// <summary>Starts the schedule, when the first neighbour is linked.</summary>
    public void Start(MonotonicTime now)
    {
        Due = now + (FirstWithin * _random.NextDouble());
        _isSecond = true;
        _isExpedited = false;
    }

    /// <summary>Stops announcing.</summary>
    public void Stop() => Due = null;

    /// <summary>Records that an announcement is sent now, and schedules the next.</summary>
    /// <returns>The announcement's lease.</returns>
    public TimeSpan Announce(int members, MonotonicTime now)
    {
        // The second announcement reaches members to which the first neighbours had no route yet.
        TimeSpan pause = _rules.PauseFor(members) * (ShortestJitter + ((LongestJitter - ShortestJitter) * _random.NextDouble()));
        Due = now + (_isSecond ? SecondAfter + (SecondWithin * _random.NextDouble()) : pause);
        _nextExpediteAt = _isSecond ? Due.Value + SecondWithin : _nextExpediteAt;
        _isSecond = false;
        _isExpedited = false;
        _last = now;
        return _rules.LeaseFor(members);
    }

    /// <summary>Schedules an early announcement to refute a suspicion about this member.</summary>
    /// <param name="isOld">Whether the suspicion refers to an announcement older than our latest.</param>
    /// <param name="now">The time.</param>
    /// <returns>Whether this peer must refute the notice.</returns>
    public bool Refute(bool isOld, MonotonicTime now)
    {
        if (Due is not { } due || (isOld && now - _last < _rules.SuspicionMin))
            return false;
        MonotonicTime soonest = _last + _rules.RefutePause;
        Due = MonotonicTime.Earlier(due, soonest > now ? soonest : now);
        return true;
    }

    /// <summary>
    /// Schedules an early announcement because two partitions seem to have merged, and the other may not know this member. It is sent after a random
    /// delay, and at most once per half interval, so that other peers cannot force a flood.
    /// </summary>
    public void MayHaveMerged(int members, MonotonicTime now)
    {
        if (Due is not { } due || _isExpedited)
            return;
        _isExpedited = true;
        MonotonicTime soonest = now > _nextExpediteAt ? now : _nextExpediteAt;
        TimeSpan spread = _rules.IntervalPerMember * (members * 0.2);
        Due = MonotonicTime.Earlier(due, soonest + ((spread > ShortestSpread ? spread : ShortestSpread) * _random.NextDouble()));
        _nextExpediteAt = soonest + (_rules.Frequent.PauseFor(members) / 2);
    }

    /// <summary>Schedules an announcement at a random time within a period, unless one is due by its end.</summary>
    internal void AnnounceWithin(TimeSpan period, MonotonicTime now)
    {
        if (Due > now + period)
            Due = MonotonicTime.Later(_last + _rules.RefutePause, now + (period * _random.NextDouble()));
    }

    /// <summary>Counts a previously unknown member that is not a newcomer. Enough of them, relative to the network size, indicate a merge.</summary>
    public void HeardStranger(int members, MonotonicTime now)
    {
        // Single members return from outages all day, and must not add up to a merge.
        if (now - _countingSince > _rules.Frequent.PauseFor(members))
        {
            _countingSince = now;
            _unknownMembers = 0;
        }

        if (++_unknownMembers < Math.Max(2, members / 16))
            return;
        _unknownMembers = 0;
        MayHaveMerged(members, now);
    }
}
