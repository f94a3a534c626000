namespace PeerPigeon.Actors.Common;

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

    /// <summary>Whether this thread is reading a payload.</summary>
    public static bool IsReading => _isReading;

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
                ReadBack.Reset();
            }
        }
        finally
        {
            _isReading = wasReading;
            _sightings = outer;
        }
    }

    /// <summary>The collection that a getter returns; null if it is read-only, shared, a copy, or a view of what another member restores.</summary>
    public object? FindOwn(object target, Func<object, object?> get, CarryingMembers carriers)
    {
        object? collection = get(target);
        if (!CollectionTypes.IsMutable(collection))
            return null;
        object? again = get(target);
        if (ReferenceEquals(collection, again))
            return IsOwn(collection!) ? collection : null;

        List<object> storage = CollectionViews.StorageOf(collection!, again);
        bool mayFill = IsOwnStorage(storage) && !storage.Exists(part => carriers.Restore(target, part));
        return mayFill ? collection : null;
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

    // A view may also refer to harmless shared objects, such as a comparer. Every part is examined, so that the next pass knows it.
    private bool IsOwnStorage(List<object> storage)
    {
        List<object> shared = storage.FindAll(part => !IsOwn(part));
        return shared.Count < storage.Count && !shared.Exists(CollectionTypes.IsMutable);
    }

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
