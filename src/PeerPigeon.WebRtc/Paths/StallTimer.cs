namespace PeerPigeon.WebRtc;

/// <summary>Notices that the cumulative TSN of one direction stands still although data waits. Times are microseconds.</summary>
internal sealed class StallTimer
{
    private const long FirstTimeout = 1_000_000;

    // A stall on a healthy path, as behind a closed receive window, may last. The path is then tested less often.
    private const long MaxTimeout = 8_000_000;

    private uint _cumulative;
    private long _timeout;

    /// <summary>When to test the path; none while no data waits.</summary>
    public long Due { get; private set; } = Deadline.None;

    /// <summary>Whether the current stall has outlasted its first timeout.</summary>
    public bool IsStalled { get; private set; }

    /// <param name="now">Microseconds.</param>
    /// <param name="cumulative">The last TSN in sequence.</param>
    /// <param name="isWaiting">Whether later ones are outstanding.</param>
    /// <param name="roundTrip">The smoothed round trip of data, which on a slow line includes seconds of queueing.</param>
    public void Observe(long now, uint cumulative, bool isWaiting, long roundTrip)
    {
        if (isWaiting && cumulative == _cumulative && Due != Deadline.None)
            return;
        _cumulative = cumulative;
        _timeout = Math.Clamp(2 * roundTrip, FirstTimeout, MaxTimeout);
        IsStalled = false;
        Due = isWaiting ? now + _timeout : Deadline.None;
    }

    /// <summary>Whether the timer has expired. It then restarts with twice the timeout.</summary>
    public bool TakeExpired(long now)
    {
        if (now < Due)
            return false;
        _timeout = Math.Min(2 * _timeout, MaxTimeout);
        Due = now + _timeout;
        IsStalled = true;
        return true;
    }
}
