namespace PeerPigeon.Core;

/// <summary>
/// How many requests may be under way at once: one more for each that is answered, later one more for a whole round of them, and half as
/// many when one is late. Members that are busy get less to do then, instead of everything once more.
/// </summary>
/// <remarks>Slow start and congestion avoidance of TCP: RFC 5681, §3.1.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RequestWindow
{
    /// <summary>Requests that are always allowed.</summary>
    public const int Least = 16;

    private const int First = 4 * Least;

    private readonly int _most;
    private readonly TimeSpan _patience;
    private double _size;
    private double _threshold;
    private DateTimeOffset _halvedAt = DateTimeOffset.MinValue;

    /// <summary>Begins small.</summary>
    /// <param name="most">Requests at most, at least <see cref="Least"/>.</param>
    /// <param name="patience">How long one may take; what is late within the same time is one sign, not many.</param>
    public RequestWindow(int most, TimeSpan patience)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(most, Least);
        (_most, _patience, _size, _threshold) = (most, patience, Math.Min(First, most), most);
    }

    /// <summary>Requests that may be under way now.</summary>
    public int Size => (int)_size;

    /// <summary>One was answered in time.</summary>
    public void Answered() => _size = Math.Min(_most, _size + (_size < _threshold ? 1 : 1 / _size));

    /// <summary>One was not.</summary>
    public void Late(DateTimeOffset now)
    {
        if (now - _halvedAt < _patience)
            return;
        _halvedAt = now;
        _size = _threshold = Math.Max(Least, _size / 2);
    }
}
