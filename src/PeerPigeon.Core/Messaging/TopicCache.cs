namespace PeerPigeon.Core;

/// <summary>Remembers the results of a search for recent topics. Not thread-safe.</summary>
internal sealed class TopicCache<T>(Func<string, T> search)
{
    private const int Capacity = 1024;

    private readonly Dictionary<string, T> _results = new(StringComparer.Ordinal);

    // A run of messages on one topic needs one lookup.
    private string? _lastTopic;
    private T? _lastResult;

    public T this[string topic]
    {
        get
        {
            if (topic != _lastTopic)
            {
                _lastResult = Find(topic);
                _lastTopic = topic;
            }

            return _lastResult!;
        }
    }

    public void Clear()
    {
        _results.Clear();
        _lastTopic = null;
        _lastResult = default;
    }

    private T Find(string topic)
    {
        if (_results.TryGetValue(topic, out T? result))
            return result;
        if (_results.Count >= Capacity)
            _results.Clear();
        return _results[topic] = search(topic);
    }
}
