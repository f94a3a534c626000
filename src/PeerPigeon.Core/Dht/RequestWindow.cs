using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// A congestion window for DHT requests. It grows by one per answer, later by one per full window, and halves when a request times out, so busy
/// members receive less work instead of retries.
/// </summary>
/// <remarks>Slow start and congestion avoidance of TCP: RFC 5681, §3.1.</remarks>
internal sealed class RequestWindow
{
    /// <summary>The minimum window size.</summary>
    public const int Least = 16;

    private const int InitialSize = 4 * Least;

    private readonly int _maxSize;
    private readonly TimeSpan _timeout;
    private double _size;
    private double _threshold;
    private MonotonicTime _halvedAt = MonotonicTime.MinValue;

    /// <summary>Creates a window in slow start.</summary>
    /// <param name="most">The maximum window size, at least <see cref="Least"/>.</param>
    /// <param name="timeout">The request timeout. The window is halved at most once in this period.</param>
    public RequestWindow(int most, TimeSpan timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(most, Least);
        _maxSize = most;
        _timeout = timeout;
        _size = Math.Min(InitialSize, most);
        _threshold = most;
    }

    /// <summary>Requests that may be under way now.</summary>
    public int Size => (int)_size;

    /// <summary>Records a request that was answered in time.</summary>
    public void Answered() => _size = Math.Min(_maxSize, _size + (_size < _threshold ? 1 : 1 / _size));

    /// <summary>Records a request that timed out.</summary>
    public void Late(MonotonicTime now)
    {
        if (now - _halvedAt < _timeout)
            return;
        _halvedAt = now;
        _size = _threshold = Math.Max(Least, _size / 2);
    }
}
