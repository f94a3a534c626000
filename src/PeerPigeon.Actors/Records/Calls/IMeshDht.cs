using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>A distributed hash table (DHT): a key-value store whose records are replicated among the members of a network.</summary>
/// <remarks>
/// <para>
/// Operations use the home network. During a fallback they work on this peer's copies, which it exchanges with the members when it returns. Set
/// <c>HomeOnly</c> in the options to fail instead, or <c>InGlobal</c> to use the records of "global". A record never leaves its network.
/// </para>
/// <para>
/// Any member can write or delete a shared key. The last write wins, by the writers' clocks, which may be at most 5 minutes ahead. An owned key
/// accepts only writes signed by its owner. A read queries the members closest to the key and returns the newest valid record.
/// </para>
/// </remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = "Each generic overload has a lower priority or needs a type argument.")]
public interface IMeshDht
{
    /// <summary>Gets the number of records in each local shard, summed over all networks of this peer. Empty before the mesh has started.</summary>
    ImmutableArray<long> GetShards() => [];

    /// <summary>Writes a value. Completes when the members responsible for the key have responded.</summary>
    /// <remarks>
    /// The call fails with <c>conflict</c> if this peer holds a simultaneous or future-dated write that wins, if the frozen key was deleted, or if
    /// the record shows that this peer's clock is more than 5 minutes wrong.
    /// </remarks>
    /// <returns>
    /// The result, with the number of other members that acknowledged a replica. With <c>n</c> replicas, the value survives the simultaneous loss of
    /// any <c>n</c> of those <c>n</c> + 1 peers and their data. The remaining members restore three replicas after about 30 seconds. A member with a
    /// state directory acknowledges once the value is on disk, and still has it after a restart. With 0 replicas, only this peer has the value, and
    /// replicates it as soon as other members are available.
    /// </returns>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadKey"/>, <see cref="MeshErrors.TooLarge"/>, <see cref="MeshErrors.NotOwner"/>, <see cref="MeshErrors.Frozen"/>,
    /// <see cref="MeshErrors.StoreFull"/>, <see cref="MeshErrors.Conflict"/>, <see cref="MeshErrors.HomeAway"/>, <see cref="MeshErrors.Busy"/>,
    /// <see cref="MeshErrors.NotConnected"/>.
    /// </exception>
    Task<DhtPutResult> PutAsync(string key, JToken value, DhtPutOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Stores any value as JSON.</summary>
    /// <inheritdoc cref="PutAsync(string, JToken, DhtPutOptions?, CancellationToken)" />
    [OverloadResolutionPriority(-1)]
    async Task<DhtPutResult> PutAsync<T>(string key, T value, DhtPutOptions? options = null, CancellationToken cancellationToken = default) =>
        await PutAsync(key, OmittedMembers.Track(value, serializer: null, ApplicationJson.ToToken), options, cancellationToken);

    /// <summary>Reads a value.</summary>
    /// <remarks>
    /// A read that finds nothing waits while this peer is joining, or while a holder of the key is silent or was lost within the last 30 seconds.
    /// It then fails with <see cref="MeshErrors.Busy"/>.
    /// </remarks>
    /// <returns>The value, or null if the key does not exist or was deleted.</returns>
    /// <exception cref="MeshException">See <see cref="PutAsync"/> for the error codes.</exception>
    Task<DhtValue?> GetAsync(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads a record as a <typeparamref name="T"/>, or returns null if there is none.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>: there is none, and the type is a value type without null.</exception>
    /// <exception cref="Newtonsoft.Json.JsonException">The value cannot be converted to that type.</exception>
    async Task<T?> GetAsync<T>(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default) =>
        await GetAsync(key, options, cancellationToken) is { } found ? found.GetValue<T>() : ApplicationJson.Missing<T>("record", key);

    /// <summary>Deletes a value. A tombstone replaces it for 24 hours, so that stale replicas cannot restore it.</summary>
    /// <exception cref="MeshException">See <see cref="PutAsync"/> for the error codes.</exception>
    Task<DhtPutResult> DeleteAsync(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Subscribes to future changes of a key. The subscription continues when the home network changes. Dispose the result to unsubscribe.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="changed">The callback. It runs in sequence with the event handlers of the mesh and, like them, may wait for any call to the mesh.
    /// Rapid changes may be coalesced, but the last one is always delivered.</param>
    /// <param name="options">Options that identify the key.</param>
    /// <param name="cancellationToken">Cancels this call. It does not end the subscription.</param>
    /// <exception cref="MeshException">See <see cref="PutAsync"/> for the error codes.</exception>
    Task<IAsyncDisposable> SubscribeAsync(
        string key, Action<DhtChange> changed, DhtGetOptions? options = null, CancellationToken cancellationToken = default);
}
