namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps one object for each key for as long as it has users, so that former tenants leave nothing behind. It is thread-safe.</summary>
/// <param name="create">Creates an object. If that is <see cref="IAsyncDisposable"/>, its last user disposes it.</param>
internal sealed class SharedByKey<T>(Func<T> create)
{
    private readonly Dictionary<string, (T Value, int Users)> _entries = new(StringComparer.Ordinal);

    public Rental Rent(string key)
    {
        lock (_entries)
        {
            if (!_entries.TryGetValue(key, out (T Value, int Users) entry))
                entry = (create(), 0);
            _entries[key] = (entry.Value, entry.Users + 1);
            return new Rental(this, key, entry.Value);
        }
    }

    private ValueTask ReturnAsync(string key)
    {
        T value;
        lock (_entries)
        {
            (value, int users) = _entries[key];
            if (users > 1)
            {
                _entries[key] = (value, users - 1);
                return default;
            }

            _entries.Remove(key);
        }

        return value is IAsyncDisposable disposable ? disposable.DisposeAsync() : default;
    }

    /// <summary>One use of an object. Dispose it exactly once.</summary>
    internal sealed class Rental(SharedByKey<T> owner, string key, T value) : IAsyncDisposable
    {
        public T Value => value;

        public ValueTask DisposeAsync() => owner.ReturnAsync(key);
    }
}
