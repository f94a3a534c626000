using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Whether a peer has the documents that its network has. In every state but <see cref="Pending"/> it counts as caught up.</summary>
public enum CatchUpState
{
    /// <summary>It may lack documents that others have.</summary>
    Pending,

    /// <summary>It has compared its documents with a member, and has all that the member had.</summary>
    Compared,

    /// <summary>The hub reported no other member.</summary>
    Alone,

    /// <summary>It could compare with nobody within <c>storage.catch-up-timeout</c>.</summary>
    TimedOut,
}

/// <summary>What fills a peer's store of documents.</summary>
/// <param name="Entries">Documents, parts and items.</param>
/// <param name="MaxEntries"><c>storage.documents</c>.</param>
/// <param name="Bytes">What all entries take, deletions included.</param>
/// <param name="MaxBytes"><c>storage.bytes</c>.</param>
/// <param name="Shares">The largest first.</param>
/// <param name="BlockedOwners">Peers whose documents this one does not keep.</param>
public sealed record StorageUsage(
    int Entries, int MaxEntries, long Bytes, long MaxBytes, ImmutableArray<StorageShare> Shares, ImmutableArray<PeerId> BlockedOwners);

/// <summary>One map, set or counter; or all documents of one owner, all shared documents, or all records of deletions.</summary>
/// <param name="Kind">Which of these; <see cref="DocumentKind.Removal"/> for the deletions.</param>
/// <param name="Name">Of a map, set or counter; null for the others, and if it is encrypted with a network key that this peer lacks.</param>
/// <param name="Owner">Of owned documents.</param>
/// <param name="Entries">Documents or items, conflicts included.</param>
/// <param name="Bytes">What they take.</param>
public sealed record StorageShare(DocumentKind Kind, string? Name, PeerId? Owner, int Entries, long Bytes);

/// <summary>What became of a re-encryption.</summary>
/// <param name="Rewritten">Documents and items that are now encrypted with the newest network key.</param>
/// <param name="Left">Those that are not. The earlier keys can be dropped when there is none.</param>
public sealed record ReencryptionResult(int Rewritten, ImmutableArray<StaleEntry> Left);

/// <summary>A document or an item that is encrypted with an earlier network key.</summary>
/// <param name="Kind">What it is, or is an item of.</param>
/// <param name="Name">In full; null if this peer lacks that key.</param>
/// <param name="Writer">Its owner, or else who wrote it. Only that peer can re-encrypt an owned document or the sum of a counter.</param>
public sealed record StaleEntry(DocumentKind Kind, string? Name, PeerId Writer);
