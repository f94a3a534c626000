using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Finds the values whose patterns match a topic. The patterns are fixed, and recent results are cached. Not thread-safe.</summary>
internal sealed class TopicIndex<T>
{
    private const int MaxCached = 1024;

    private readonly ILookup<string, T> _literals;
    private readonly IGrouping<string, T>[] _wildcards;
    private readonly Dictionary<string, T[]> _cache = new(StringComparer.Ordinal);

    public TopicIndex(IEnumerable<(string Pattern, T Value)> entries)
    {
        _literals = entries.ToLookup(entry => entry.Pattern, entry => entry.Value, Topics.Comparer);
        _wildcards = [.. _literals.Where(group => Topics.HasWildcard(group.Key))];
    }

    /// <summary>Returns each matching value once: exact matches first, then wildcard matches in the order in which they were given.</summary>
    public T[] Match(string topic) => _cache.GetValueOrDefault(topic) ?? Search(topic);

    private T[] Search(string topic)
    {
        if (_cache.Count >= MaxCached)
            _cache.Clear();
        return _cache[topic] = [.. _literals[topic].Union(_wildcards.Where(group => Topics.Matches(group.Key, topic)).SelectMany(group => group))];
    }
}
