namespace PeerPigeon.Actors.Durable;

/// <summary>Waiting messages in the order of their sender, with the rule of <see cref="CallOptions.StrictOrder"/>.</summary>
internal sealed class MessageOrder<T>(IComparer<T> comparer) where T : class
{
    private readonly SortedSet<T> _all = new(comparer), _strict = new(comparer);

    public IReadOnlyCollection<T> All => _all;

    public T? First => _all.Min;

    public T? Last => _all.Max;

    public bool Add(T message, bool isStrict)
    {
        if (isStrict)
            _strict.Add(message);
        return _all.Add(message);
    }

    public bool Remove(T message)
    {
        _strict.Remove(message);
        return _all.Remove(message);
    }

    /// <summary>Whether a message may start. A strict message neither overtakes another nor is overtaken.</summary>
    public bool Allows(T message) => _strict.Min is not { } strict || message == _all.Min || comparer.Compare(message, strict) < 0;
}
