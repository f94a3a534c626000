using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A storage that returns entries one at a time, so that their values need not be in memory.</summary>
/// <remarks>A row's number is <see cref="DocumentSlots.NumberOf"/> of its slot.</remarks>
internal interface IIndexedDocumentStorage : IDocumentStorage
{
    /// <summary>All rows of a network, without their entries.</summary>
    ValueTask<IReadOnlyList<IndexedRow>> LoadIndexAsync(NetworkName network);

    /// <summary>The rows whose index matches. A storage on a disk does not keep the others in memory.</summary>
    async ValueTask<IReadOnlyList<IndexedRow>> SearchIndexAsync(NetworkName network, Func<byte[], bool> matches) =>
        [.. (await LoadIndexAsync(network)).Where(row => matches(row.Index))];

    /// <summary>Reads one row, and waits for a commit that is under way.</summary>
    /// <returns>Null if it is missing, or was damaged and has been removed.</returns>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    StoredEntry? Read(NetworkName network, ulong number);

    /// <summary>Reads the entries of some rows together, and omits those that are missing or damaged.</summary>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    IReadOnlyDictionary<ulong, ProvenEntry> ReadEntries(NetworkName network, IReadOnlyCollection<ulong> numbers);

    /// <summary>Checks every row, and returns the numbers of those that are damaged.</summary>
    ValueTask<IReadOnlyList<ulong>> FindDamagedAsync(NetworkName network);
}

/// <summary>A row without its entry.</summary>
/// <param name="Number">Identifies it in its network.</param>
/// <param name="Index"><see cref="StoredEntry.Index"/>; empty if none was written, or it is damaged.</param>
/// <param name="IsPending">As <see cref="StoredEntry.IsPending"/>.</param>
internal sealed record IndexedRow(ulong Number, byte[] Index, bool IsPending);
