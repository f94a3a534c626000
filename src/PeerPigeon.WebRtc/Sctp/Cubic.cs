namespace PeerPigeon.WebRtc;

/// <summary>The window of CUBIC (RFC 9438) between two congestion events. Windows are bytes.</summary>
internal sealed class Cubic
{
    /// <summary>The share of the window that is left after a congestion event.</summary>
    public const double Beta = 0.7;

    // The segment of TCP on Ethernet. With our smaller packets as the unit, the window would grow more slowly than that of TCP.
    private const double SegmentBytes = 1_448;
    private const double C = 0.4 * SegmentBytes;
    private const double RenoIncrease = 3 * (1 - Beta) / (1 + Beta) * SegmentBytes;

    private double _max;
    private double _reno;

    // Seconds since the curve began.
    private double _plateauAt;
    private double _elapsed;

    /// <summary>Whether the last congestion event still says something about the path: the curve is not far beyond its plateau.</summary>
    public bool IsRecent => _max > 0 && _elapsed <= (2 * _plateauAt) + 1;

    /// <summary>Starts a new curve after the window was reduced from <paramref name="before"/> to <paramref name="after"/>.</summary>
    public void OnCongestion(double before, double after)
    {
        // Fast convergence: a flow whose share is falling makes room for the newcomer.
        _max = Math.Max(after, before < _max ? before * (1 + Beta) / 2 : before);
        _reno = after;
        _plateauAt = Math.Cbrt((_max - after) / C);
        _elapsed = 0;
    }

    /// <summary>Starts a new curve at its plateau.</summary>
    public void Restart(double window)
    {
        _max = window;
        _reno = window;
        _plateauAt = 0;
        _elapsed = 0;
    }

    /// <summary>Forgets the last congestion event.</summary>
    public void Reset() => Restart(0);

    /// <summary>Advances the curve by a round trip of <paramref name="micros"/>, and returns the window for the end of the next one.</summary>
    public double NextRound(long micros)
    {
        double seconds = micros / 1e6;
        _elapsed += seconds;
        _reno += RenoIncrease;
        double t = _elapsed + seconds - _plateauAt;
        return Math.Max(_reno, _max + (C * t * t * t));
    }
}
