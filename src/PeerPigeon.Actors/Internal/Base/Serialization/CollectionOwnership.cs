namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>Decides whether the collection of one member without a setter belongs to the value that is being read, and so may be filled.</summary>
/// <remarks>
/// The payload is first read without filling the collection, and then again. A collection that both copies have, such as an entry of a static table,
/// is shared.
/// </remarks>
internal sealed class CollectionOwnership
{
    [ThreadStatic]
    private static bool _isReading;

    [ThreadStatic]
    private static Sightings? _sightings;

    private volatile bool _hasOwnedField;

    /// <summary>Reads a payload, and repeats that if the ownership of a collection was unknown.</summary>
    public static T Read<TState, T>(TState state, Func<TState, T> read)
    {
        bool wasReading = _isReading;
        Sightings? outer = _sightings;
        _isReading = true;
        _sightings = null;
        try
        {
            // Each repetition decides at least one more member.
            while (true)
            {
                try
                {
                    T value = read(state);
                    if (_sightings is not { IsUndecided: true })
                        return value;
                }
                catch (Exception)
                {
                    // The type may have rejected the unfilled collection. A filter would run before a nested read has restored the fields.
                    if (_sightings is not { IsUndecided: true })
                        throw;
                }

                _sightings.BeginPass();
            }
        }
        finally
        {
            _isReading = wasReading;
            _sightings = outer;
        }
    }

    /// <summary>The collection that a getter returns; null if it is read-only, shared, or created for each call.</summary>
    public object? FindOwn(object target, Func<object, object?> get)
    {
        object? collection = get(target);
        return CollectionTypes.IsMutable(collection) && ReferenceEquals(collection, get(target)) && IsOwn(collection!) ? collection : null;
    }

    /// <summary>Whether the collection in a field may be filled. The usual <c>Items { get; } = []</c> is examined only once.</summary>
    public bool IsOwnField(object collection)
    {
        if (_hasOwnedField && CollectionTypes.IsEmpty(collection))
            return true;
        if (!IsOwn(collection))
            return false;
        _hasOwnedField = true;
        return true;
    }

    /// <summary>Whether a payload is being read, and must not fill the initial collection of a member that has a setter.</summary>
    public bool MustReplace(object? collection) => _isReading && CollectionTypes.IsMutable(collection) && !IsOwnField(collection!);

    private bool IsOwn(object collection)
    {
        if (!_isReading)
            return false;
        _sightings ??= new();
        bool isKnownMember = _sightings.Note(this);
        bool isShared = _sightings.Note(collection);
        _sightings.IsUndecided |= !isKnownMember;
        return isKnownMember && !isShared;
    }

    /// <summary>The members and collections that the passes over one payload have met.</summary>
    private sealed class Sightings
    {
        private readonly Dictionary<object, int> _firstPass = new(ReferenceEqualityComparer.Instance);
        private int _pass;

        public bool IsUndecided { get; set; }

        /// <returns>Whether an earlier pass has met it.</returns>
        public bool Note(object item)
        {
            _firstPass.TryAdd(item, _pass);
            return _firstPass[item] < _pass;
        }

        public void BeginPass()
        {
            _pass++;
            IsUndecided = false;
        }
    }
}
