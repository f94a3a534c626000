using System.Collections.Immutable;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors;

/// <summary>Something that every member changes, also at the same time and without each other: all changes are there afterwards, once.</summary>
/// <typeparam name="T">What it is, as a whole.</typeparam>
public interface ISharedValue<T>
{
    /// <summary>Its name.</summary>
    string Name { get; }

    /// <summary>What it is now; empty if nobody has written it.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadKey"/>: the name is none;
    /// <see cref="MeshErrors.NotReadable"/>: an item is encrypted with a network key that this peer lacks.</exception>
    Task<T> GetAsync(CancellationToken cancellationToken = default);

    /// <summary>Removes everything that is here. What others add at the same time stays.</summary>
    /// <exception cref="MeshException">As <see cref="IMeshStorage.StoreAsync"/>, as far as it applies.</exception>
    Task ClearAsync(CancellationToken cancellationToken = default);

    /// <summary>What it is after each change from now on; of several quick ones after the last.</summary>
    IAsyncEnumerable<T> SubscribeAsync(CancellationToken cancellationToken = default);

    /// <summary>What it is now, and then as <see cref="SubscribeAsync"/>.</summary>
    IAsyncEnumerable<T> WatchAsync(CancellationToken cancellationToken = default) =>
        Watches.Value(this, SubscribeAsync(cancellationToken), cancellationToken);
}

/// <summary>A map whose fields merge: the last write of each field wins, and what is removed stays removed.</summary>
public interface ISharedMap : ISharedValue<ImmutableSortedDictionary<string, JToken>>
{
    /// <summary>Writes a field.</summary>
    /// <param name="field">At most 512 characters.</param>
    /// <param name="value">Its value.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="MeshException">As <see cref="IMeshStorage.StoreAsync"/>, as far as it applies.</exception>
    Task SetAsync(string field, JToken value, CancellationToken cancellationToken = default);

    /// <summary>Removes a field. A write elsewhere that had not heard of it does not bring it back.</summary>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="MeshException">As <see cref="SetAsync"/>.</exception>
    Task<bool> RemoveAsync(string field, CancellationToken cancellationToken = default);

    /// <summary>Other values of a field that were written without knowing of the one that is read. Its next write replaces them all.</summary>
    /// <exception cref="MeshException">As <see cref="ISharedValue{T}.GetAsync"/>.</exception>
    Task<ImmutableArray<JToken>> GetConflictsAsync(string field, CancellationToken cancellationToken = default) =>
        Task.FromResult(ImmutableArray<JToken>.Empty);
}

/// <summary>A set of JSON values. A removal removes the additions that it has seen, so a concurrent addition stays.</summary>
public interface ISharedSet : ISharedValue<ImmutableArray<JToken>>
{
    /// <summary>Adds an element.</summary>
    /// <returns>Whether it was not there.</returns>
    /// <exception cref="MeshException">As <see cref="IMeshStorage.StoreAsync"/>, as far as it applies.</exception>
    Task<bool> AddAsync(JToken element, CancellationToken cancellationToken = default);

    /// <summary>Removes an element.</summary>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="MeshException">As <see cref="AddAsync"/>.</exception>
    Task<bool> RemoveAsync(JToken element, CancellationToken cancellationToken = default);
}

/// <summary>A number that everybody adds to.</summary>
public interface ISharedCounter : ISharedValue<long>
{
    /// <summary>Adds to it.</summary>
    /// <param name="amount">May be negative.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The number as it is now here.</returns>
    /// <exception cref="MeshException">
    /// As <see cref="IMeshStorage.StoreAsync"/>, as far as it applies; <see cref="MeshErrors.NotOwner"/>: this peer's id was given to it, so nobody
    /// could tell its part of the sum from another's.
    /// </exception>
    Task<long> AddAsync(long amount = 1, CancellationToken cancellationToken = default);
}
