using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The state of a peer's initial document synchronization. Every state except <see cref="Pending"/> counts as caught up.</summary>
public enum CatchUpState
{
    /// <summary>The peer may still lack documents that other members have.</summary>
    Pending,

    /// <summary>The peer has synchronized with a member and has all documents that the member had.</summary>
    Compared,

    /// <summary>The hub reported no other member, or only PeerPigeon 1.1.3 peers, which cannot synchronize.</summary>
    Alone,

    /// <summary>The peer could not synchronize with any member within <c>storage.catch-up-timeout</c>.</summary>
    TimedOut,
}

/// <summary>The usage and limits of a peer's document store, summed over its buckets.</summary>
/// <param name="Entries">The number of documents, parts of large documents, and entries of maps, sets and counters.</param>
/// <param name="MaxEntries">The entry limit, <c>storage.documents</c>.</param>
/// <param name="Bytes">The total size of all entries, including deletions.</param>
/// <param name="MaxBytes">The size limit, <c>storage.bytes</c>.</param>
/// <param name="Shares">The usage per owner or collection in the bucket that was called, largest first.</param>
/// <param name="BlockedOwners">The peers whose documents this peer does not store.</param>
public sealed record StorageUsage(
    int Entries, int MaxEntries, long Bytes, long MaxBytes, ImmutableArray<StorageShare> Shares, ImmutableArray<PeerId> BlockedOwners)
{
    /// <summary>The buckets of this peer and the one that was called, largest first.</summary>
    public ImmutableArray<BucketUsage> Buckets { get; init; } = [];
}

/// <summary>The usage of one group of entries: a map, set or counter, the documents of one owner, all shared documents, or all deletions.</summary>
/// <param name="Kind">The kind of group; <see cref="DocumentKind.Removal"/> for the deletions.</param>
/// <param name="Name">The name of a map, set or counter. Null for other kinds, or if it is encrypted with a network key that this peer does not
/// have.</param>
/// <param name="Owner">The owner, for owned documents.</param>
/// <param name="Entries">The number of documents or entries, including conflicting versions.</param>
/// <param name="Bytes">Their total size.</param>
public sealed record StorageShare(DocumentKind Kind, string? Name, PeerId? Owner, int Entries, long Bytes)
{
    /// <summary>The name of the bucket, or <c>#</c> and its id if this peer does not know the name.</summary>
    public string Bucket { get; init; } = BucketName.Default.Value;
}

/// <summary>The result of re-encrypting the document store with the newest network key.</summary>
/// <param name="Rewritten">The number of documents and entries that were re-encrypted.</param>
/// <param name="Left">The documents and entries that still use an older key. Once this is empty, the older keys can be removed.</param>
public sealed record ReencryptionResult(int Rewritten, ImmutableArray<StaleEntry> Left);

/// <summary>A document, or an entry of a map, set or counter, that is encrypted with an older network key.</summary>
/// <param name="Kind">The kind of the document, or of the collection that contains the entry.</param>
/// <param name="Name">The full name, or null if this peer does not have that key.</param>
/// <param name="Writer">The owner, or otherwise the writer. Only that peer can re-encrypt an owned document or its share of a counter.</param>
public sealed record StaleEntry(DocumentKind Kind, string? Name, PeerId Writer)
{
    /// <inheritdoc cref="StorageShare.Bucket" />
    public string Bucket { get; init; } = BucketName.Default.Value;
}

/// <summary>The usage of one bucket on this peer, and the members that keep it.</summary>
/// <param name="Name">The name; null if this peer keeps all buckets and has not received it yet.</param>
/// <param name="Id">The id by which members know the bucket: 12 hexadecimal characters.</param>
/// <param name="IsKept">Whether this peer keeps it. If not, it holds entries only until another member has stored them.</param>
/// <param name="Keepers">The present members that keep it, including this peer. A leaf knows only some of them.</param>
public sealed record BucketUsage(string? Name, string Id, bool IsKept, ImmutableArray<PeerId> Keepers)
{
    /// <summary>The number of documents, parts of large documents, and entries of maps, sets and counters.</summary>
    public int Entries { get; init; }

    /// <summary>The total size of all entries, including deletions.</summary>
    public long Bytes { get; init; }

    /// <summary>The size limit from <c>storage.bucket-bytes</c>; null if only the limits of the whole store apply.</summary>
    public long? Quota { get; init; }

    /// <inheritdoc cref="IMeshStorage.PendingCount" />
    public int PendingCount { get; init; }

    /// <summary>The number of entries that are encrypted with a network key which this peer does not have.</summary>
    public int Unreadable { get; init; }

    /// <summary>Whether this peer has caught up with the other keepers.</summary>
    public CatchUpState CatchUp { get; init; }

    /// <summary>The usage per owner or collection, largest first.</summary>
    public ImmutableArray<StorageShare> Shares { get; init; } = [];

    /// <inheritdoc cref="Documents.DocumentSync.LacksEntries" />
    internal bool IsIncomplete { get; init; }
}

/// <summary>Selects what <see cref="IMeshStorage.PruneAsync"/> removes. By default, that is what departed members have left behind.</summary>
public sealed record PruneOptions
{
    /// <summary>Only reports what would be removed.</summary>
    public bool DryRun { get; init; }

    /// <summary>Prunes every bucket of this peer, instead of only the one that is called.</summary>
    public bool AllBuckets { get; init; }

    /// <summary>An absent member counts as departed if it has written nothing in the bucket for this long. The default is 30 days.</summary>
    /// <value>From zero to 100 years.</value>
    public TimeSpan OlderThan
    {
        get;
        init => field = value >= TimeSpan.Zero && value <= TimeSpan.FromDays(36_500)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "the age must be from zero to 100 years");
    } = TimeSpan.FromDays(30);

    /// <summary>If not empty, only these members count as departed, whenever they last wrote. They must be absent.</summary>
    public IReadOnlyCollection<PeerId> Owners { get; init => field = value ?? throw new ArgumentNullException(nameof(value)); } = [];

    /// <summary>
    /// Instead deletes the entries that are encrypted with a network key which this peer lacks, on all members. Check its key file first.
    /// A peer that has compared with no other member drops only its own copies. If an entry was written after this peer's newest key took effect,
    /// the key file may be outdated, and the call fails with <c>conflict</c> unless <see cref="OlderThan"/> is zero.
    /// </summary>
    public bool Unreadable { get; init; }

    /// <summary>Instead erases a bucket that this peer no longer keeps, although no other member has confirmed a copy.</summary>
    public bool DroppedBuckets { get; init; }
}

/// <summary>The result of <see cref="IMeshStorage.PruneAsync"/>.</summary>
/// <param name="Removed">The entries that were removed from this peer, or would be in a dry run. Shares of counters go after a grace period.</param>
/// <param name="IsOperator">
/// Whether this peer is an admin or in its own <c>storage.operators</c>. Other members remove owned documents only if it is an admin or in theirs.
/// </param>
public sealed record PruneResult(ImmutableArray<StorageShare> Removed, bool IsOperator);
