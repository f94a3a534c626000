using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The state of a peer's initial document synchronization. Every state except <see cref="Pending"/> counts as caught up.</summary>
public enum CatchUpState
{
    /// <summary>The peer may still lack documents that other members have.</summary>
    Pending,

    /// <summary>The peer has synchronized with a member and has all documents that the member had.</summary>
    Compared,

    /// <summary>The hub reported no other member.</summary>
    Alone,

    /// <summary>The peer could not synchronize with any member within <c>storage.catch-up-timeout</c>.</summary>
    TimedOut,
}

/// <summary>The usage and limits of a peer's document store.</summary>
/// <param name="Entries">The number of documents, parts of large documents, and entries of maps, sets and counters.</param>
/// <param name="MaxEntries">The entry limit, <c>storage.documents</c>.</param>
/// <param name="Bytes">The total size of all entries, including deletions.</param>
/// <param name="MaxBytes">The size limit, <c>storage.bytes</c>.</param>
/// <param name="Shares">The usage per owner or collection, largest first.</param>
/// <param name="BlockedOwners">The peers whose documents this peer does not store.</param>
public sealed record StorageUsage(
    int Entries, int MaxEntries, long Bytes, long MaxBytes, ImmutableArray<StorageShare> Shares, ImmutableArray<PeerId> BlockedOwners);

/// <summary>The usage of one group of entries: a map, set or counter, the documents of one owner, all shared documents, or all deletions.</summary>
/// <param name="Kind">The kind of group; <see cref="DocumentKind.Removal"/> for the deletions.</param>
/// <param name="Name">The name of a map, set or counter. Null for other kinds, or if it is encrypted with a network key that this peer does not
/// have.</param>
/// <param name="Owner">The owner, for owned documents.</param>
/// <param name="Entries">The number of documents or entries, including conflicting versions.</param>
/// <param name="Bytes">Their total size.</param>
public sealed record StorageShare(DocumentKind Kind, string? Name, PeerId? Owner, int Entries, long Bytes);

/// <summary>The result of re-encrypting the document store with the newest network key.</summary>
/// <param name="Rewritten">The number of documents and entries that were re-encrypted.</param>
/// <param name="Left">The documents and entries that still use an older key. Once this is empty, the older keys can be removed.</param>
public sealed record ReencryptionResult(int Rewritten, ImmutableArray<StaleEntry> Left);

/// <summary>A document, or an entry of a map, set or counter, that is encrypted with an older network key.</summary>
/// <param name="Kind">The kind of the document, or of the collection that contains the entry.</param>
/// <param name="Name">The full name, or null if this peer does not have that key.</param>
/// <param name="Writer">The owner, or otherwise the writer. Only that peer can re-encrypt an owned document or its share of a counter.</param>
public sealed record StaleEntry(DocumentKind Kind, string? Name, PeerId Writer);
