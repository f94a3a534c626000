using System.Collections.Concurrent;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The storage backend for a mesh's DHT records, across all networks and shards. Thread-safe.</summary>
internal interface IRecordStorage : IAsyncDisposable
{
    /// <summary>
    /// Opens the store of one network, or of a slice of its ring, with the records that an earlier run left there and that are still valid.
    /// </summary>
    /// <param name="rules">The network and its rules.</param>
    /// <param name="bounds">How much this store holds.</param>
    /// <param name="now">The current time. Expired records are not loaded.</param>
    /// <param name="slice">The zero-based slice of the ring. Stores that are open at the same time must not overlap.</param>
    /// <param name="slices">A power of two, 1 to 65,536; it may differ between runs.</param>
    /// <returns>The store. The task fails if the records cannot be read.</returns>
    ValueTask<IRecordStore> OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice = 0, int slices = 1);
}

/// <summary>
/// In-memory record storage. A store that is reopened after an actor failure keeps its records; they are lost when the process exits.
/// </summary>
internal sealed class MemoryRecordStorage : IRecordStorage
{
    private readonly ConcurrentDictionary<(NetworkName Network, int Slice, int Slices), MemoryRecordStore> _stores = new();

    /// <inheritdoc />
    public ValueTask<IRecordStore> OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice = 0, int slices = 1)
    {
        ArgumentNullException.ThrowIfNull(rules);
        var store = new MemoryRecordStore(rules, bounds);
        if (_stores.TryGetValue((rules.Network, slice, slices), out MemoryRecordStore? before))
        {
            foreach (ProvenRecord record in before.Records())
                store.Restore(record);
            store.Sweep(now);
        }

        _stores[(rules.Network, slice, slices)] = store;
        return new(store);
    }

    /// <summary>Whether a store of the network was opened, and the network not forgotten since.</summary>
    public bool Knows(NetworkName network) => _stores.Keys.Any(key => key.Network == network);

    /// <summary>The number of records of a network, including tombstones.</summary>
    internal int CountOf(NetworkName network) => _stores.Where(store => store.Key.Network == network).Sum(store => store.Value.Count);

    /// <summary>Discards the records of a network that the peer has left.</summary>
    public void Forget(NetworkName network)
    {
        foreach ((NetworkName Network, int Slice, int Slices) key in _stores.Keys.Where(key => key.Network == network))
            _stores.TryRemove(key, out _);
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
