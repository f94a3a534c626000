using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The presence and reachability of one home network peer, as tracked by <see cref="HomeCensus"/>.</summary>
/// <remarks>
/// It is present if it was introduced or counted in home and not reported gone. It is unreachable if it was present for long enough and
/// no link to it opened.
/// </remarks>
internal sealed class HomePeer(PeerId id, MonotonicTime now)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(5);

    private bool _isInHome;
    private int _misses;
    private MonotonicTime _reachTimeoutStart = now;
    private MonotonicTime _unreachableUntil;
    private MonotonicTime _sightedUntil;
    private MonotonicTime _presentUntil;

    public PeerId Id => id;

    /// <summary>Whether the hub counts it among the peers that fell back.</summary>
    public bool IsAway { get; set; }

    public bool IsLinked { get; private set; }

    public bool IsPresent(EvaluationClock moment) => _isInHome || !moment.HasReached(_presentUntil);

    public bool IsReachable(EvaluationClock moment) => IsLinked || moment.HasReached(_unreachableUntil);

    /// <summary>Whether it is known to be in the global network.</summary>
    public bool IsElsewhere(EvaluationClock moment) => IsAway || !moment.HasReached(_sightedUntil);

    /// <summary>Whether the entry holds no current information and can be evicted.</summary>
    public bool IsIdle(MonotonicTime now) =>
        !_isInHome && !IsAway && !IsLinked && now >= _unreachableUntil && now >= _sightedUntil && now >= _presentUntil;

    public void Arrive(MonotonicTime now)
    {
        ForgetSighting();
        if (_isInHome)
            return;
        _isInHome = true;
        _reachTimeoutStart = now;
        _unreachableUntil = default;      // it rejoined
    }

    public void Leave() => _isInHome = false;

    public void Link()
    {
        IsLinked = true;
        ForgetSighting();
        _misses = 0;
        _unreachableUntil = default;
    }

    public void Unlink() => IsLinked = false;

    public void Sight(MonotonicTime until) => _sightedUntil = until;

    /// <summary>Restarts the reach timeout.</summary>
    public void RestartReachTimeout(MonotonicTime now) => _reachTimeoutStart = now;

    /// <summary>Called on return to home: a peer recently sighted in the global network counts as present until the given time.</summary>
    public void Expect(MonotonicTime now, MonotonicTime until)
    {
        _reachTimeoutStart = now;
        if (_sightedUntil > now)
            _presentUntil = until;
    }

    /// <summary>Called on leaving home: an unreachable peer counts again after an exponential backoff.</summary>
    public void TryAgainLater(MonotonicTime now)
    {
        if (_unreachableUntil == MonotonicTime.MaxValue)
            _unreachableUntil = now + BackoffAfter(_misses);
    }

    /// <summary>Marks it unreachable if it has been present without a link for the given time.</summary>
    public void MarkUnreachableAfter(TimeSpan timeout, EvaluationClock moment)
    {
        if (!IsPresent(moment) || !moment.HasReached(_unreachableUntil) || !moment.HasReached(_reachTimeoutStart + timeout))
            return;
        _misses++;
        _unreachableUntil = MonotonicTime.MaxValue;      // until it is linked, rejoins, or we have been away for a while
    }

    /// <summary>Discards the sighting, which direct information supersedes.</summary>
    public void ForgetSighting()
    {
        _sightedUntil = default;
        _presentUntil = default;
    }

    /// <summary>Discards what the hub reported about it.</summary>
    public void Forget()
    {
        _isInHome = false;
        IsAway = false;
        ForgetSighting();
    }

    private static TimeSpan BackoffAfter(int misses)
    {
        TimeSpan pause = InitialBackoff * Math.Pow(2, Math.Min(misses - 1, 10));
        return pause < MaxBackoff ? pause : MaxBackoff;
    }
}
