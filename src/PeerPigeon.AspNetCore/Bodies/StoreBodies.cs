using System.ComponentModel;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// The bodies of maps, sets, counters and the store.

[Description("A map, a set or a counter.")]
internal sealed record CollectionBody(
    [property: Description("Its name.")] string Name,
    [property: Description("An object for a map, an array for a set or a number for a counter; with `field` or `element`, its result.")] AnyJson? Value,
    [property: Description("With `field`: concurrent values that lose to this one; omitted otherwise.")] AnyJson?[]? Conflicts = null,
    [property: Description("With `entries`: the signed entries of a counter, or none if they exceed 12 MiB; omitted otherwise.")] string[]? Entries = null)
    : IBody;

[Description("A counter from a backup.")]
internal sealed record CounterImportBody(
    [property: Description("The value to set after the entries are merged.")] long Value,
    [property: Description("Its signed entries. Those of another network, bucket or counter are ignored.")] string[]? Entries = null,
    [property: Description("The name that it was read under. The path decides where it is restored.")] string? Name = null) : IBody;

[Description("The result of restoring a counter.")]
internal sealed record CounterImportedBody(
    [property: Description("Entries that were left out, because they need a network key which this peer lacks.")] long Unreadable,
    [property: Description("The amount that was added to reach the value.")] long Added) : IBody;

[Description("The result of a change of a map, a set or a counter.")]
internal sealed record CollectionChangedBody(
    [property: Description("False if the added element already existed, the removed one did not, or a default is not the current value.")] bool Changed,
    [property: Description("With `default`: the current value of the field; omitted otherwise.")] AnyJson? Value = null) : IBody;

internal sealed record StoreQuery(
    [property: Description("Seconds to wait while `catchUp` is pending, 1 to 60."), Limits(1, DocumentFields.MaxTimeoutSeconds)] int? Wait = null,
    [property: Description("Report `catchUp`, `pending` and `shares` for this bucket, and list it even if the peer does not keep it.")]
    string? Bucket = null) : IBody;

[Description("The store of documents.")]
internal sealed record StoreBody(
    [property: Description("The network of the documents.")] string NetworkName,
    [property: Description("pending, or why the peer counts as caught up: compared, alone or timed-out.")] string CatchUp,
    [property: Description("Local changes that no other member is known to have.")] int Pending,
    [property: Description("Documents, parts and items.")] int Entries,
    [property: Description("The limit set by storage.documents.")] int MaxEntries,
    [property: Description("The total size of all entries.")] long Bytes,
    [property: Description("The limit set by storage.bytes.")] long MaxBytes,
    [property: Description("The usage of the requested bucket, or of the default one, largest first.")] StoreShareBody[] Shares,
    [property: Description("The buckets of this peer and the requested one, largest first.")] BucketBody[] Buckets,
    [property: Description("Ids of the peers whose documents this one does not keep.")] string[] Blocked) : IBody
{
    public static StoreBody Of(StorageUsage usage, NetworkName network, CatchUpState catchUp, int pending) => new(
        network.Value, BodyJson.NameOf(catchUp), pending, usage.Entries, usage.MaxEntries, usage.Bytes, usage.MaxBytes,
        [.. usage.Shares.Select(StoreShareBody.Of)], [.. usage.Buckets.Select(BucketBody.Of)], BodyJson.Texts(usage.BlockedOwners));
}

[Description("A bucket of documents.")]
internal sealed record BucketBody(
    [property: Description("Its name; null if this peer keeps all buckets and has not received the name yet.")] string? Name,
    [property: Description("The id by which members know it.")] string Id,
    [property: Description("Whether this peer keeps it.")] bool Kept,
    [property: Description("pending, compared, alone or timed-out.")] string CatchUp,
    [property: Description("Whether this peer lacks entries that it had no room for, or has lost from its disk.")] bool Incomplete,
    [property: Description("Local changes that no other member is known to have.")] int Pending,
    [property: Description("Documents, parts and items.")] int Entries,
    [property: Description("The total size of its entries.")] long Bytes,
    [property: Description("The limit set by storage.bucket-bytes; null if it has none.")] long? Quota,
    [property: Description("Entries that need a network key which this peer lacks.")] int Unreadable,
    [property: Description("Ids of the present members that keep it. A leaf knows only some.")] string[] Keepers,
    [property: Description("Its usage, largest first.")] StoreShareBody[] Shares) : IBody
{
    public static BucketBody Of(BucketUsage bucket) => new(
        bucket.Name, bucket.Id, bucket.IsKept, BodyJson.NameOf(bucket.CatchUp), bucket.IsIncomplete, bucket.PendingCount, bucket.Entries,
        bucket.Bytes, bucket.Quota, bucket.Unreadable, BodyJson.Texts(bucket.Keepers), [.. bucket.Shares.Select(StoreShareBody.Of)]);
}

internal sealed record PruneQuery(
    [property: Description("Only list what would be removed.")] bool DryRun = false,
    [property: Description("Prune only this bucket. Default: all buckets of this peer.")] string? Bucket = null,
    [property: Description("Days without a write after which an absent member counts as departed. Default: 30.")]
    [property: Limits(0, StoreMaintenance.MaxDays)] int? OlderThan = null,
    [property: Description("Prune only these absent members, whenever they last wrote: ids, separated by commas.")] string? Owner = null,
    [property: Description("Instead delete the entries that need a network key which this peer lacks, on all members.")] bool Unreadable = false,
    [property: Description("Instead erase the buckets that this peer no longer keeps, even if no other member has a copy.")] bool Dropped = false)
    : IBody;

[Description("The result of pruning.")]
internal sealed record PrunedBody(
    [property: Description("Whether nothing was changed.")] bool DryRun,
    [property: Description("Whether this peer is in its own storage.operators. Other members obey it only if it is in theirs.")] bool Operator,
    [property: Description("What was removed from this peer, or would be.")] StoreShareBody[] Removed) : IBody;

[Description("The result of clearing the storage losses.")]
internal sealed record LossesClearedBody([property: Description("The losses that were listed.")] string[] Cleared) : IBody;

[Description("One map, set or counter; or all documents of one owner, all shared documents, or all tombstones.")]
internal sealed record StoreShareBody(
    [property: Description("document, map, set, counter or removal.")] string Kind,
    [property: Description("The name of a map, set or counter; null otherwise, or if this peer cannot decrypt it.")] string? Name,
    [property: Description("The owner's id; null if there is no owner.")] string? Owner,
    [property: Description("Documents or items.")] int Entries,
    [property: Description("Their total size.")] long Bytes,
    [property: Description("The name of the bucket, or # and its id.")] string Bucket) : IBody
{
    public static StoreShareBody Of(StorageShare share) => new(
        BodyJson.NameOf(share.Kind), share.Name, share.Owner?.ToString(), share.Entries, share.Bytes, share.Bucket);
}

internal sealed record OwnerQuery(PeerId Owner) : IBody;

[Description("The result of blocking an owner.")]
internal sealed record OwnerBlockedBody([property: Description("Documents that were dropped from this peer.")] int Dropped) : IBody;

[Description("The result of a re-encryption.")]
internal sealed record ReencryptedBody(
    [property: Description("Documents and items that were encrypted with the newest key.")] int Rewritten,
    [property: Description("Documents and items that still need an earlier key.")] StaleEntryBody[] Left) : IBody
{
    public static ReencryptedBody Of(ReencryptionResult result) => new(
        result.Rewritten,
        [.. result.Left.Select(entry => new StaleEntryBody(BodyJson.NameOf(entry.Kind), entry.Name, entry.Writer.ToString(), entry.Bucket))]);
}

[Description("A document or an item that is encrypted with an earlier network key.")]
internal sealed record StaleEntryBody(
    [property: Description("document, map, set or counter.")] string Kind,
    [property: Description("Its full name; null if this peer lacks that key.")] string? Name,
    [property: Description("The id of its owner, or else of its writer.")] string Writer,
    [property: Description("The name of the bucket, or # and its id.")] string Bucket) : IBody;
