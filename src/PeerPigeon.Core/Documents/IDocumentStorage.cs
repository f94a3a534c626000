using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The storage backend that keeps a mesh's documents across actor restarts. Thread-safe.</summary>
public interface IDocumentStorage : IAsyncDisposable
{
    /// <summary>Loads the stored entries of a network.</summary>
    ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network);

    /// <summary>Lists the network names under which entries are stored. Each named bucket has its own.</summary>
    ValueTask<IReadOnlyList<NetworkName>> ListNetworksAsync() => new([]);

    /// <summary>Writes changes atomically, and completes when they are durable. Never throws.</summary>
    /// <returns>Null on success, or the error.</returns>
    ValueTask<string?> WriteAsync(NetworkName network, IReadOnlyList<StoredEntry> changes);
}

/// <summary>A document entry with its local storage state.</summary>
/// <param name="Slot">The entry's slot.</param>
/// <param name="Entry">The entry; null to remove the slot.</param>
/// <param name="IsPending">Whether it was written here, and no other member is known to have it.</param>
public sealed record StoredEntry(DocumentSlot Slot, ProvenEntry? Entry, bool IsPending)
{
    /// <summary>Whether it is a counter sum accumulated by this peer. A mesh no longer sets it, because each run starts a new sum.</summary>
    public bool IsWrittenHere { get; init; }

    /// <summary>The index that an <see cref="IIndexedDocumentStorage"/> returns in place of the entry at the next start.</summary>
    internal byte[] Index { get; init; } = [];

    /// <summary>Whether this change deletes something. A full store accepts it.</summary>
    internal bool IsDeletion => Entry?.Entry is null or { IsDeleted: true } or { Kind: DocumentKind.Removal or DocumentKind.Cleared };
}

/// <summary>In-memory document storage. Entries survive an actor failure, and are lost when the process exits.</summary>
internal sealed class MemoryDocumentStorage : IDocumentStorage
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, Dictionary<DocumentSlot, StoredEntry>> _networks = [];

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network)
    {
        lock (_gate)
            return new([.. _networks.GetValueOrDefault(network)?.Values ?? Enumerable.Empty<StoredEntry>()]);
    }

    internal IReadOnlyList<StoredEntry> ReadAll() => ReadAll(static _ => true);

    internal IReadOnlyList<StoredEntry> ReadAll(Func<NetworkName, bool> includes)
    {
        lock (_gate)
            return [.. _networks.Where(network => includes(network.Key)).SelectMany(network => network.Value.Values)];
    }

    /// <inheritdoc />
    ValueTask<IReadOnlyList<NetworkName>> IDocumentStorage.ListNetworksAsync()
    {
        lock (_gate)
            return new([.. _networks.Where(network => network.Value.Count > 0).Select(network => network.Key)]);
    }

    /// <inheritdoc />
    public ValueTask<string?> WriteAsync(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        lock (_gate)
        {
            if (!_networks.TryGetValue(network, out Dictionary<DocumentSlot, StoredEntry>? entries))
                _networks[network] = entries = [];
            foreach (StoredEntry change in changes)
            {
                if (change.Entry is null)
                    entries.Remove(change.Slot);
                else
                    entries[change.Slot] = change;
            }

            // No limit counts the unused slots, and a former network would keep them for good.
            if (entries.Count < entries.Capacity / 4)
                entries.TrimExcess();
            return new((string?)null);
        }
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
