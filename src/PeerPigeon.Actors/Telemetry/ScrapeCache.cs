namespace PeerPigeon.Actors.Telemetry;

/// <summary>A costly value that several observable instruments share, so that one collection computes it once.</summary>
/// <remarks>Nothing signals the start of a collection. An instrument that reads for the second time shows that the next one has begun.</remarks>
internal sealed class ScrapeCache<T>(Func<T> compute, TimeProvider time) where T : class
{
    // Listeners may enable different instruments, and one must not get the value that was computed for another long ago.
    private readonly TimeSpan _maxAge = TimeSpan.FromSeconds(1);
    private readonly HashSet<string> _readers = new(StringComparer.Ordinal);
    private T? _value;
    private long _computedAt;

    public T Read(string instrument)
    {
        lock (_readers)
        {
            if (_value is null || _readers.Contains(instrument) || time.GetElapsedTime(_computedAt) > _maxAge)
            {
                _readers.Clear();
                _value = compute();
                _computedAt = time.GetTimestamp();
            }

            _readers.Add(instrument);
            return _value;
        }
    }
}
