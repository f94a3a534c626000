using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Finds the values whose patterns match a topic. No operation depends on the number of patterns. Not thread-safe.</summary>
/// <remarks>
/// The <i>shape</i> of a pattern is the position of its wildcards. Only one pattern of each shape can match a topic, and an application has few
/// shapes, so a search is one lookup for each.
/// </remarks>
internal sealed class TopicIndex<T>
{
    private const char Literal = '-';

    private readonly Dictionary<string, Entry> _entries = new(Topics.Comparer);
    private readonly Dictionary<string, int> _shapes = new(StringComparer.Ordinal);
    private readonly TopicCache<T[]> _cache;
    private long _order;

    public TopicIndex(IEnumerable<(string Pattern, T Value)> entries)
    {
        _cache = new(Search);
        foreach ((string pattern, T value) in entries)
            Add(pattern, value);
    }

    public void Add(string pattern, T value)
    {
        if (!_entries.TryGetValue(pattern, out Entry? entry))
        {
            entry = new(_order++, []);
            _entries[pattern] = entry;
            CountShape(pattern, 1);
        }

        entry.Values.Add(value);
        _cache.Clear();
    }

    /// <returns>False if the pattern did not have that value.</returns>
    public bool Remove(string pattern, T value)
    {
        if (!_entries.TryGetValue(pattern, out Entry? entry) || !entry.Values.Remove(value))
            return false;
        if (entry.Values.Count == 0)
        {
            _entries.Remove(pattern);
            CountShape(pattern, -1);
        }

        _cache.Clear();
        return true;
    }

    /// <summary>The values of exactly this pattern.</summary>
    public IEnumerable<T> ValuesOf(string pattern) => _entries.GetValueOrDefault(pattern)?.Values ?? Enumerable.Empty<T>();

    /// <summary>Returns each matching value once: exact matches first, then wildcard matches in the order in which they were given.</summary>
    public T[] Match(string topic) => _cache[topic];

    private T[] Search(string topic)
    {
        if (_shapes.Count == 0)
            return [.. ValuesOf(topic).Distinct()];
        string[] tokens = topic.Split('.');
        IEnumerable<Entry> wildcards = _shapes.Keys.Select(shape => Find(shape, tokens)).OfType<Entry>().OrderBy(entry => entry.Order);
        return [.. ValuesOf(topic).Union(wildcards.SelectMany(entry => entry.Values))];
    }

    private Entry? Find(string shape, string[] tokens)
    {
        if (tokens.Length < shape.Length || (tokens.Length > shape.Length && shape[^1] != '>'))
            return null;
        return _entries.GetValueOrDefault(string.Join('.', shape.Select((kind, index) => kind == Literal ? tokens[index] : kind.ToString())));
    }

    private void CountShape(string pattern, int change)
    {
        if (!Topics.HasWildcard(pattern))
            return;
        string shape = string.Concat(pattern.Split('.').Select(token => token is "*" or ">" ? token[0] : Literal));
        _shapes[shape] = _shapes.GetValueOrDefault(shape) + change;
        if (_shapes[shape] == 0)
            _shapes.Remove(shape);
    }

    private sealed record Entry(long Order, List<T> Values);
}
