using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>A bounded cache that evicts a whole generation at a time, so it needs no bookkeeping for each entry.</summary>
/// <remarks>
/// New entries go into the young generation. A rotation evicts the old generation and makes the young one old. An entry therefore survives
/// one rotation, but not two. Not thread-safe.
/// </remarks>
internal class TwoGenerations<TCollection, TEntry>
    where TCollection : class, ICollection<TEntry>, new()
{
    public TCollection Young { get; private set; } = new();

    public TCollection Old { get; private set; } = new();

    /// <summary>The number of entries. An entry that is in both generations counts twice.</summary>
    public int Count => Young.Count + Old.Count;

    /// <summary>Evicts the old generation and starts an empty young one, which reuses its memory.</summary>
    public void Rotate()
    {
        (Old, Young) = (Young, Old);
        Young.Clear();
    }
}

/// <summary>A set in two generations. Its owner decides when to rotate.</summary>
/// <param name="capacity">The number of items at which the young generation is full.</param>
internal sealed class TwoGenerationSet<T>(int capacity) : TwoGenerations<HashSet<T>, T>
{
    public bool IsYoungFull => Young.Count >= capacity;

    public bool Contains(T item) => Young.Contains(item) || Old.Contains(item);

    public void Remove(T item)
    {
        Young.Remove(item);
        Old.Remove(item);
    }
}

/// <summary>A dictionary in two generations that rotates when a new key does not fit into the young one.</summary>
/// <param name="capacity">The number of keys at which the young generation is full.</param>
internal sealed class TwoGenerationDictionary<TKey, TValue>(int capacity) : TwoGenerations<Dictionary<TKey, TValue>, KeyValuePair<TKey, TValue>>
    where TKey : notnull
{
    public bool IsYoungFull => Young.Count >= capacity;

    /// <summary>Finds the latest value of a key, and leaves it in its generation.</summary>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value) =>
        Young.TryGetValue(key, out value) || Old.TryGetValue(key, out value);

    /// <summary>Finds the latest value of a key and moves it to the young generation, so that keys in use are not evicted.</summary>
    public bool TryPromote(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        if (Young.TryGetValue(key, out value))
            return true;
        if (!Old.Remove(key, out value))
            return false;
        Set(key, value);
        return true;
    }

    public bool Remove(TKey key, [MaybeNullWhen(false)] out TValue value) => Young.Remove(key, out value) || Old.Remove(key, out value);

    /// <summary>Rotates if the key is not in the young generation and that generation is full.</summary>
    /// <returns>Whether entries were evicted.</returns>
    public bool MakeRoomFor(TKey key)
    {
        if (!IsYoungFull || Young.ContainsKey(key))
            return false;
        bool evicts = Old.Count > 0;
        Rotate();
        return evicts;
    }

    public void Set(TKey key, TValue value)
    {
        MakeRoomFor(key);
        Young[key] = value;
    }
}
