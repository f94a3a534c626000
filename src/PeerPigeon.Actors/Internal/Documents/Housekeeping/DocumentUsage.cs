using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Reports how the document store's capacity is used.</summary>
internal static class DocumentUsage
{
    public static StorageUsage Of(DocumentReplica replica, ImmutableArray<PeerId> blocked)
    {
        EntryTable table = replica.Table;
        IEnumerable<StorageShare> shares = table.All.Where(head => !head.IsQueued).GroupBy(ShareOf).Select(heads => new StorageShare(
            heads.Key.Kind, heads.Key.Name is null ? null : heads.Select(head => head.Description.Label).FirstOrDefault(label => label is not null),
            heads.Key.Owner?.Id, heads.Count(head => head.Kind != DocumentKind.Part), heads.Sum(head => (long)head.Size)));
        return new(
            table.Count - table.Deletions, replica.Capacity.Bounds.MaxRecords, table.Bytes, replica.Capacity.Bounds.MaxBytes,
            [.. shares.OrderByDescending(share => share.Bytes)], blocked);
    }

    /// <summary>The health warning for a nearly full store or bucket; null if none is nearly full.</summary>
    public static string? Shortage(Capacity store, IEnumerable<BucketStore> buckets) => store.IsNearlyFull
        ? $"documents use {store.Bytes} of {store.Bounds.MaxBytes} bytes and {store.Entries} of "
            + $"{store.Bounds.MaxRecords} entries (storage.bytes, storage.documents); pigeon store usage shows what fills the store"
        : buckets.FirstOrDefault(bucket => bucket.Table.Replica.Capacity.IsNearlyFull) is { Table.Replica.Capacity: var quota } full
            ? $"bucket '{full.Bucket}' uses {quota.Bytes} of {quota.Bounds.MaxBytes} bytes (storage.bucket-bytes); pigeon store usage shows what fills it"
        : null;

    private static (DocumentKind Kind, string? Name, PeerIdentity? Owner) ShareOf(EntryHead head) => head switch
    {
        { IsDeleted: true } or { Kind: DocumentKind.Removal or DocumentKind.Note } => (DocumentKind.Removal, null, null),
        { Kind: DocumentKind.Document or DocumentKind.Part } =>
            (DocumentKind.Document, null, head.Owner is { } owner ? owner : default(PeerIdentity?)),
        _ => (head.Kind == DocumentKind.Cleared ? DocumentKind.Counter : head.Kind, head.Name, null),
    };
}
