using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Where the documents of a mesh outlive its actors. A port; safe for use from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IDocumentStorage : IAsyncDisposable
{
    /// <summary>What an earlier run left of a network.</summary>
    ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network);

    /// <summary>Writes changes, all or none. Completes when they are durable; at once in memory. Never throws.</summary>
    /// <returns>Null, or why they are not written.</returns>
    ValueTask<string?> WriteAsync(NetworkName network, IReadOnlyList<StoredEntry> changes);
}

/// <summary>An entry as it is kept.</summary>
/// <param name="Slot">Which.</param>
/// <param name="Entry">What is there; null: nothing any more.</param>
/// <param name="IsPending">Whether it was written here, and no other member is known to have it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredEntry(DocumentSlot Slot, ProvenEntry? Entry, bool IsPending)
{
    /// <summary>Whether it is the sum of a counter that was added up here. A mesh no longer sets it: each run begins a new sum.</summary>
    public bool IsWrittenHere { get; init; }

    /// <summary>What an <see cref="IIndexedDocumentStorage"/> returns in place of the entry at the next start.</summary>
    internal byte[] Index { get; init; } = [];

    /// <summary>Whether this change deletes something. A full store accepts it.</summary>
    internal bool IsDeletion => Entry?.Entry is null or { IsDeleted: true } or { Kind: DocumentKind.Removal or DocumentKind.Cleared };
}

/// <summary>Keeps nothing beyond the process. Whoever loads again, after a fault, finds what was there.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemoryDocumentStorage : IDocumentStorage
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, Dictionary<DocumentSlot, StoredEntry>> _networks = [];

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network)
    {
        lock (_gate)
            return new([.. _networks.GetValueOrDefault(network)?.Values ?? Enumerable.Empty<StoredEntry>()]);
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

            return new((string?)null);
        }
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
