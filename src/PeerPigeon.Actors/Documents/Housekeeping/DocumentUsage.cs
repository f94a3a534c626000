using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Reports how the document store's capacity is used.</summary>
internal static class DocumentUsage
{
    /// <param name="whole">The capacity of the whole store.</param>
    /// <param name="keepers">The members that keep the bucket.</param>
    public static BucketUsage Of(BucketStore store, Capacity whole, ImmutableArray<PeerId> keepers)
    {
        Capacity capacity = store.Table.Replica.Capacity;
        return new(store.Bucket.Name?.Value, store.Bucket.IdText, store.Bucket.IsKept, keepers)
        {
            Entries = capacity.Entries,
            Bytes = capacity.Bytes,
            Quota = capacity.Bounds.MaxBytes < whole.Bounds.MaxBytes ? capacity.Bounds.MaxBytes : null,
            PendingCount = store.PendingCount,
            Unreadable = CountUnreadable(store.Table),
            CatchUp = store.Bucket.State.CatchUp,
            IsIncomplete = store.Sync.LacksEntries,
            Shares = SharesOf(store.Bucket, store.Table.Entries.All.Where(head => !head.IsQueued)),
        };
    }

    public static int CountUnreadable(DocumentTable table) =>
        table.Home.IsPrivate ? table.Entries.All.Count(head => UnreadableEntries.IsUnreadable(table, head)) : 0;

    /// <summary>Groups entries by owner or collection, largest first.</summary>
    public static ImmutableArray<StorageShare> SharesOf(Bucket bucket, IEnumerable<EntryHead> entries) =>
    [
        .. entries.GroupBy(ShareOf).Select(heads => new StorageShare(
            heads.Key.Kind, heads.Key.Name is null ? null : heads.Select(head => head.Description.Label).FirstOrDefault(label => label is not null),
            heads.Key.Owner?.Id, heads.Count(head => head.Kind != DocumentKind.Part), heads.Sum(head => (long)head.Size))
        {
            Bucket = bucket.ToString(),
        }).OrderByDescending(share => share.Bytes),
    ];

    /// <summary>The health warning for a nearly full store or bucket; null if neither is nearly full.</summary>
    public static Diagnosis? Shortage(Capacity store, BucketStore? nearlyFull)
    {
        if (store is { IsNearlyFull: true, IsSharedWithFormerNetworks: true })
            return new(store.Describe(), FormerNetworks.Remedy) { IsAboutMemory = true };
        if (store.IsNearlyFull)
        {
            return new(
                $"documents use {store.Bytes} of {store.Bounds.MaxBytes} bytes and {store.Entries} of "
                + $"{store.Bounds.MaxRecords} entries (storage.bytes, storage.documents)",
                "pigeon store usage shows what fills the store");
        }

        return nearlyFull?.Table.Replica.Capacity is { } quota
            ? new(
                $"bucket '{nearlyFull.Bucket}' uses {quota.Bytes} of {quota.Bounds.MaxBytes} bytes (storage.bucket-bytes)",
                "pigeon store usage shows what fills it")
            : null;
    }

    private static (DocumentKind Kind, string? Name, PeerIdentity? Owner) ShareOf(EntryHead head) => head switch
    {
        { IsDeleted: true } or { Kind: DocumentKind.Removal or DocumentKind.Note } => (DocumentKind.Removal, null, null),
        { Kind: DocumentKind.Document or DocumentKind.Part } =>
            (DocumentKind.Document, null, head.Owner is { } owner ? owner : default(PeerIdentity?)),
        _ => (head.Kind == DocumentKind.Cleared ? DocumentKind.Counter : head.Kind, head.Name, null),
    };
}
