namespace PeerPigeon.WebRtc;

/// <summary>
/// Schedules a roaming agent's searches for a better path. A search checks every pair and sends the local candidates again, because a NAT lets
/// checks through only while both sides send them, and because a signal may have been lost while either side was offline.
/// </summary>
internal sealed class IceSearchSchedule(IceOptions options)
{
    // A search costs some kilobytes, so it is not worth repeating often for fewer packets.
    private const int BusyPackets = 32;

    private long _searchedAt;
    private long _pause;
    private int _sent;

    /// <summary>Whether pauses grow up to <see cref="IceOptions.MaxIdleUpgradePause"/> while the connection carries little.</summary>
    public bool BacksOffWhenIdle { get; set; }

    private long MaxPause => Deadline.Micros(BacksOffWhenIdle && _sent < BusyPackets ? options.MaxIdleUpgradePause : options.MaxUpgradePause);

    /// <summary>When the next search is due, in microseconds.</summary>
    /// <param name="state">The state of the agent.</param>
    /// <param name="inUse">The pair in use, if there is one.</param>
    public long Due(IceState state, IcePair? inUse) => state switch
    {
        IceState.Disconnected => _searchedAt + Deadline.Micros(options.RecoveryInterval),
        IceState.Connected when inUse is { IsRelayed: true } => _searchedAt + Math.Min(_pause, MaxPause),
        _ => Deadline.None,
    };

    /// <summary>Counts a packet of application data.</summary>
    /// <returns>Whether <see cref="Due"/> may have changed.</returns>
    public bool OnSent() => _sent < BusyPackets && ++_sent == BusyPackets;

    /// <summary>A search begins because something changed, so the next one follows after the shortest pause.</summary>
    public void Restart(long now)
    {
        _searchedAt = now;
        _pause = Deadline.Micros(options.FirstUpgradePause);
    }

    /// <summary>A scheduled search begins.</summary>
    public void BackOff(long now)
    {
        _searchedAt = now;
        _pause = Math.Min(2 * _pause, MaxPause);
        _sent = 0;
    }
}
