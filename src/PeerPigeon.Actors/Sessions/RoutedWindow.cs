using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The congestion window that all routed sessions of a network share, because they share this peer's few links.</summary>
/// <remarks>
/// It follows the queuing delay, as the window of each session does. Sessions wait for room in turn. Unacknowledged bytes count only for about one
/// round trip, so that dead members cannot fill the window.
/// </remarks>
internal sealed class RoutedWindow(IActorClock clock)
{
    /// <summary>The size of a signed frame without its content.</summary>
    public const int PacketOverhead = 700;

    private const int MinBytes = 16 * 1024, MaxBytes = 4 * 1024 * 1024;
    private static readonly TimeSpan RestartAfter = TimeSpan.FromSeconds(5);

    private readonly Queue<Session> _waiting = [];
    private readonly HashSet<Session> _isWaiting = [];
    private readonly RoundTripEstimator _roundTrip = new();
    private Session? _admitted;
    private int _size = MinBytes;
    private int _used;
    private MonotonicTime _acknowledgedAt = MonotonicTime.Start;
    private bool _isScheduled;

    /// <summary>An upper estimate of the round trip, for sessions that have not measured the present congestion themselves.</summary>
    public TimeSpan RoundTrip => _roundTrip.UpperBound;

    /// <summary>How long sent bytes count unless they are acknowledged.</summary>
    public TimeSpan HoldTime => RoundTrip + SegmentReceiver.AckDelay;

    /// <summary>Whether a session may send now. Otherwise it transmits again when its turn has come.</summary>
    public bool TryEnter(Session session)
    {
        if (_used < _size && (_waiting.Count == 0 || session == _admitted))
            return true;
        if (_isWaiting.Add(session))
            _waiting.Enqueue(session);
        return false;
    }

    public void Add(int bytes, MonotonicTime now)
    {
        // As in TCP, an idle sender knows nothing about the path.
        if (_used == 0 && now - _acknowledgedAt > RestartAfter)
            _size = MinBytes;
        _used += bytes;
    }

    public void Release(int bytes)
    {
        _used -= bytes;
        if (_waiting.Count == 0 || _isScheduled)
            return;
        _isScheduled = true;
        clock.Next(AdmitWaiting);
    }

    /// <summary>Adapts the window, before the acknowledged bytes are released.</summary>
    public void OnAcknowledged(int bytes, SegmentSender sender, MonotonicTime now)
    {
        _acknowledgedAt = now;
        _roundTrip.Add(sender.LastRoundTrip);
        bool isWindowUsed = _used >= _size / 2;
        int growth = sender.IsDelayed ? -bytes / 2 : isWindowUsed ? bytes : 0;
        _size = Math.Clamp(_size + growth, MinBytes, MaxBytes);
    }

    private void AdmitWaiting()
    {
        while (_used < _size && _waiting.TryDequeue(out _admitted))
        {
            _isWaiting.Remove(_admitted);
            _admitted.Transmit();
        }

        _admitted = null;
        _isScheduled = false;
    }
}
