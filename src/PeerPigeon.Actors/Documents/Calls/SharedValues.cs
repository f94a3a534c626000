using System.Collections.Immutable;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Documents;

namespace PeerPigeon.Actors;

/// <summary>
/// A conflict-free replicated data type (CRDT). All members can change it, even concurrently or while disconnected, and each change is merged exactly
/// once.
/// </summary>
/// <typeparam name="T">The type of a snapshot of the whole value.</typeparam>
public interface ISharedValue<T>
{
    /// <summary>The name of the map, set or counter.</summary>
    string Name { get; }

    /// <summary>Gets the current value. It is empty if it was never written.</summary>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadKey"/>: the name is invalid; <see cref="MeshErrors.NotReadable"/>: all entries are encrypted with a network key that
    /// this peer does not have. If only some are, they are left out, and <see cref="IMeshStorage.GetUsageAsync"/> counts them.
    /// </exception>
    Task<T> GetAsync(CancellationToken cancellationToken = default);

    /// <summary>Removes all entries known to this peer. Concurrent additions by other members are kept.</summary>
    /// <exception cref="MeshException">See <see cref="IMeshStorage.StoreAsync"/> for the error codes.</exception>
    Task ClearAsync(CancellationToken cancellationToken = default);

    /// <summary>Streams the value after each future change. Rapid changes are coalesced into the last one.</summary>
    IAsyncEnumerable<T> SubscribeAsync(CancellationToken cancellationToken = default);

    /// <summary>Streams the current value, and then future values like <see cref="SubscribeAsync"/>.</summary>
    IAsyncEnumerable<T> WatchAsync(CancellationToken cancellationToken = default) =>
        Watches.Value(this, SubscribeAsync(cancellationToken), cancellationToken);
}

/// <summary>A replicated map that merges per field. The last write to a field wins, and a removal wins over concurrent writes.</summary>
public interface ISharedMap : ISharedValue<ImmutableSortedDictionary<string, JToken>>
{
    /// <summary>Gets one field, at a cost that does not depend on the size of the map.</summary>
    /// <returns>Null if the map has no such field.</returns>
    /// <exception cref="MeshException">See <see cref="ISharedValue{T}.GetAsync"/> for the error codes.</exception>
    Task<JToken?> GetFieldAsync(string field, CancellationToken cancellationToken = default);

    /// <summary>Writes a field.</summary>
    /// <param name="field">The name of the field, at most 512 characters.</param>
    /// <param name="value">The value.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="MeshException">See <see cref="IMeshStorage.StoreAsync"/> for the error codes.</exception>
    Task SetAsync(string field, JToken value, CancellationToken cancellationToken = default);

    /// <summary>Supplies the default of a field, and returns the field's value: the existing one, or else the default.</summary>
    /// <remarks>A default loses to every other write, whenever and wherever that is made. Of two defaults the earlier wins.</remarks>
    /// <inheritdoc cref="SetAsync" />
    Task<JToken> SetDefaultAsync(string field, JToken value, CancellationToken cancellationToken = default);

    /// <summary>Removes a field. A concurrent write on another peer does not restore it.</summary>
    /// <returns>True if the field existed.</returns>
    /// <exception cref="MeshException">See <see cref="SetAsync"/> for the error codes.</exception>
    Task<bool> RemoveAsync(string field, CancellationToken cancellationToken = default);

    /// <summary>
    /// Gets the values of a field that were written concurrently with its current value. The next write to the field replaces them all.
    /// </summary>
    /// <exception cref="MeshException">See <see cref="ISharedValue{T}.GetAsync"/> for the error codes.</exception>
    Task<ImmutableArray<JToken>> GetConflictsAsync(string field, CancellationToken cancellationToken = default) =>
        Task.FromResult(ImmutableArray<JToken>.Empty);
}

/// <summary>A replicated set of JSON values (an observed-remove set). An addition wins over a concurrent removal.</summary>
public interface ISharedSet : ISharedValue<ImmutableArray<JToken>>
{
    /// <summary>Tests for one element, at a cost that does not depend on the size of the set.</summary>
    /// <exception cref="MeshException">See <see cref="ISharedValue{T}.GetAsync"/> for the error codes.</exception>
    Task<bool> ContainsAsync(JToken element, CancellationToken cancellationToken = default);

    /// <summary>Adds an element.</summary>
    /// <returns>True if the element was not already in the set.</returns>
    /// <exception cref="MeshException">See <see cref="IMeshStorage.StoreAsync"/> for the error codes.</exception>
    Task<bool> AddAsync(JToken element, CancellationToken cancellationToken = default);

    /// <summary>Removes an element.</summary>
    /// <returns>True if the element was in the set.</returns>
    /// <exception cref="MeshException">See <see cref="AddAsync"/> for the error codes.</exception>
    Task<bool> RemoveAsync(JToken element, CancellationToken cancellationToken = default);
}

/// <summary>A replicated counter that all members can increment and decrement concurrently.</summary>
public interface ISharedCounter : ISharedValue<long>
{
    /// <summary>Adds an amount to the counter.</summary>
    /// <param name="amount">The amount to add. It may be negative.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The new value of the counter on this peer.</returns>
    /// <exception cref="MeshException">
    /// The codes of <see cref="IMeshStorage.StoreAsync"/>; <see cref="MeshErrors.NotOwner"/>: this peer has an explicit id, so its share of the sum
    /// cannot be authenticated.
    /// </exception>
    Task<long> AddAsync(long amount = 1, CancellationToken cancellationToken = default);
}
