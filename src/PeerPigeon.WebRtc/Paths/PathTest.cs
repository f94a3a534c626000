namespace PeerPigeon.WebRtc;

/// <summary>
/// One test of the path in use, in rounds. Each round sends probes and then a connectivity check. It counts against the path only if the check is
/// answered although the full-size probe ahead of it is not: an outage loses both, and a slow line delays both. Times are microseconds.
/// </summary>
/// <param name="id">Identifies its probes.</param>
/// <param name="startsAt">When the first round with a check is due.</param>
/// <param name="maxMisses">The rounds that must count against the path before it has failed.</param>
internal sealed class PathTest(uint id, IcePair pair, long startsAt, int maxMisses)
{
    /// <summary>The shortest time between two rounds.</summary>
    public const long Interval = 200_000;

    /// <summary>How long a round waits for an answer before it checks again. It sends no more probes meanwhile, which spares a slow line.</summary>
    private const long Timeout = 1_000_000;

    private long _roundAt = Deadline.None;
    private long _checkedAt;
    private int _misses;

    public uint Id => id;

    /// <summary>The largest probe that was echoed; 0 if none was.</summary>
    public int LargestEcho { get; set; }

    /// <summary>Whether the path has missed more rounds than ordinary loss explains well.</summary>
    public bool IsSuspect => _misses > 1;

    public long Due => _roundAt == Deadline.None ? startsAt : IsWaiting ? _checkedAt + Timeout : _roundAt + Interval;

    /// <summary>Whether no check that followed this round's probes has been answered.</summary>
    public bool IsWaiting => _roundAt != Deadline.None && pair.LatestAnswered < _roundAt;

    public void OnChecked(long now) => _checkedAt = now;

    /// <summary>Ends a round and begins the next.</summary>
    /// <returns>False if the path has failed the test.</returns>
    public bool NextRound(long now)
    {
        _misses += _roundAt == Deadline.None ? 0 : 1;
        _roundAt = now;
        return _misses < maxMisses;
    }
}
