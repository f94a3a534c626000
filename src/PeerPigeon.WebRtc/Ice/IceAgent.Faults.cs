namespace PeerPigeon.WebRtc;

/// <content>
/// Paths that answer checks but do not carry data, as <see cref="PathMonitor"/> finds them. Such a pair ranks below all others. While a better one
/// is in use, checks on it are not answered, which revokes consent (RFC 7675): the other side leaves it too, whatever its role and version.
/// </content>
internal sealed partial class IceAgent
{
    /// <summary>Microseconds of quiet on the path in use after which a refused check makes this side check that path.</summary>
    private const long QuietTimeout = 2_000_000;

    /// <summary>A roaming peer without keepalive checks every 4 to 6 s, and every 1 to 3 s while its data gets no response.</summary>
    private const long MinStallCheckGap = 750_000, MaxStallCheckGap = 3_500_000;

    private IcePair? _reachable;
    private long _checkedAt;
    private bool _hasRemoteStall;

    /// <summary>The pair of <see cref="Selected"/>.</summary>
    public IcePair? InUse => _selection.InUse;

    public IEnumerable<IcePair> Pairs => _pairs.All;

    /// <summary>The latest fault of a path; null once a direct path, or the faulty one, has passed a probe.</summary>
    public PathFault? Fault { get; private set; }

    /// <summary>Whether the other side has sent a check.</summary>
    public bool WasChecked { get; private set; }

    /// <summary>Whether a pair must pass a full-size probe before it is preferred to the packet relay.</summary>
    public bool IsAvoided(IcePair pair) => _selection.StandingOf(pair) < PairStanding.Trusted;

    /// <summary>Checks the path in use now, unless a check is under way.</summary>
    public void CheckPath(long now)
    {
        _consent.CheckBy(now);
        _isDeadlineStale = true;
    }

    /// <summary>Leaves the pair in use as soon as another one works.</summary>
    public void Demote(long now, IcePair pair, PathFault fault)
    {
        pair.Fault = fault;
        pair.Probes = null;
        Fault = pair.IsRelayed ? Fault ?? fault : fault;
        _selection.Distrust();
        _isDeadlineStale = true;
        UpdateSelection(now);
        // During the handshake, the results of the first checks are still fresh.
        if (IsRoaming && fault.Kind == PathFaultKind.HandshakeStalled)
            return;
        _searches.Restart(now);
        _mustAnnounce = IsRoaming;
        Search(now);
    }

    /// <summary>A pair has carried a full-size probe, and competes by its priority again.</summary>
    public void Promote(IcePair pair)
    {
        bool wasAvoided = IsAvoided(pair);
        if (!pair.IsRelayed || ReferenceEquals(Fault, pair.Fault))
        {
            Fault = null;
            _selection.RequiresProof = false;
        }

        pair.Fault = null;
        pair.Probes = null;
        pair.IsProven = true;
        // The other side may still refuse it.
        if (wasAvoided && pair != InUse)
            _checks.Retry(pair);
        _isDeadlineStale = true;
    }

    /// <summary>The avoided pair on which a check or an answer has just arrived, so that a probe would pass its NATs.</summary>
    public IcePair? TakeReachable()
    {
        IcePair? pair = _reachable;
        _reachable = null;
        return pair;
    }

    /// <summary>Whether the checks of a peer that does not test paths itself suggest that its data stalls. True once for each time.</summary>
    public bool TakeRemoteStall() => Take(ref _hasRemoteStall);

    private bool IsRefused(IcePath path) =>
        _selection.HasDemoted && State == IceState.Connected && InUse is { } inUse && _pairs.Find(path) is { } pair
        && _selection.StandingOf(pair) < _selection.StandingOf(inUse);

    private void OnReachable(IcePair pair)
    {
        if (IsAvoided(pair) && (IsRoaming || pair == InUse))
            _reachable = pair;
    }

    /// <summary>Notes a check of the other side.</summary>
    /// <returns>False if it is refused.</returns>
    private bool AdmitCheck(long now, IcePair pair)
    {
        WasChecked = true;
        OnReachable(pair);
        if (pair == InUse && pair.Fault is null && IsRoaming && !HasKeepAlive)
        {
            _hasRemoteStall |= now - _checkedAt is >= MinStallCheckGap and <= MaxStallCheckGap;
            _checkedAt = now;
        }

        if (!IsRefused(pair.Path))
            return true;
        // The other side may have lost the path in use, and then needs this one as a last resort.
        if (now - _consent.LastReceived >= QuietTimeout)
            _consent.CheckBy(now);
        return false;
    }
}
