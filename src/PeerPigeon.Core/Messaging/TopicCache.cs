namespace PeerPigeon.Core;

/// <summary>Remembers the results of a search for recent topics. Not thread-safe.</summary>
internal sealed class TopicCache<T>(Func<string, T> search)
{
    private const int Capacity = 1024;

    private readonly Dictionary<string, T> _results = new(StringComparer.Ordinal);

    public T this[string topic]
    {
        get
        {
            if (_results.TryGetValue(topic, out T? result))
                return result;
            if (_results.Count >= Capacity)
                _results.Clear();
            return _results[topic] = search(topic);
        }
    }

    public void Clear() => _results.Clear();
}
