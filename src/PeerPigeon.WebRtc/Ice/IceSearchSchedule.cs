namespace PeerPigeon.WebRtc;

/// <summary>
/// Schedules a roaming agent's searches for a better path. A search checks every pair and sends the local candidates again, because a NAT lets
/// checks through only while both sides send them, and because a signal may have been lost while either side was offline.
/// </summary>
internal sealed class IceSearchSchedule(IceOptions options)
{
    private long _searchedAt;
    private long _pause;

    /// <summary>When the next search is due, in microseconds.</summary>
    /// <param name="state">The state of the agent.</param>
    /// <param name="inUse">The pair in use, if there is one.</param>
    public long Due(IceState state, IcePair? inUse) => state switch
    {
        IceState.Disconnected => _searchedAt + Deadline.Micros(options.RecoveryInterval),
        IceState.Connected when inUse is { IsRelayed: true } => _searchedAt + _pause,
        _ => Deadline.None,
    };

    /// <summary>A search begins because something changed, so the next one follows after the shortest pause.</summary>
    public void Restart(long now) => (_searchedAt, _pause) = (now, Deadline.Micros(options.FirstUpgradePause));

    /// <summary>A scheduled search begins.</summary>
    public void BackOff(long now) => (_searchedAt, _pause) = (now, Math.Min(2 * _pause, Deadline.Micros(options.MaxUpgradePause)));
}
