using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// Documents of the home network.
internal static partial class MeshJson
{
    public static JObject Of(Document document)
    {
        var json = new JObject
        {
            ["name"] = document.Name,
            ["value"] = document.Json.Raw.DeepClone(),
            ["space"] = Of(document.Space),
            ["writer"] = document.Writer.ToString(),
            ["timestamp"] = document.Timestamp,
            ["version"] = document.Version,
            ["networkName"] = document.NetworkName.Value,
            ["verified"] = document.Verified,
        };
        if (!document.Readers.IsEmpty)
            json["readers"] = new JArray(document.Readers.Select(reader => reader.ToString()));
        if (!document.History.IsEmpty)
            json["history"] = new JArray(
                document.History.Select(past => new JObject { ["writer"] = past.Writer.ToString(), ["timestamp"] = past.Time }));
        if (document.Metadata is { } metadata)
            json["metadata"] = metadata.DeepClone();
        if (!document.Conflicts.IsEmpty)
            json["conflicts"] = new JArray(document.Conflicts.Select(Of));
        if (document.Expires is { } expires)
            json["expires"] = expires;
        if (document.IsProvisional)
            json["provisional"] = true;
        return json;
    }

    public static JObject Of(DocumentInfo document) => new()
    {
        ["name"] = document.Name,
        ["space"] = Of(document.Space),
        ["writer"] = document.Writer.ToString(),
        ["timestamp"] = document.Timestamp,
        ["version"] = document.Version,
        ["bytes"] = document.Bytes,
        ["arrived"] = document.Arrived,
        ["isReadable"] = document.IsReadable,
    };

    /// <summary>A page of a document listing, with totals for the whole store.</summary>
    public static JObject Of(DocumentPage page, IMeshStorage storage) => new()
    {
        ["documents"] = new JArray(page.Documents.Select(Of)),
        ["next"] = page.Next,
        ["pending"] = storage.PendingCount,
        ["unreadable"] = page.Unreadable,
        ["networkName"] = storage.NetworkName.Value,
    };

    public static JObject Of(DocumentChange change) => new()
    {
        ["name"] = change.Name,
        ["document"] = change.Document is null ? null : Of(change.Document),
        ["isDeleted"] = change.IsDeleted,
    };

    public static JObject Of(StorageUsage usage, NetworkName network, CatchUpState catchUp, int pending) => new()
    {
        ["networkName"] = network.Value,
        ["catchUp"] = Of(catchUp),
        ["pending"] = pending,
        ["entries"] = usage.Entries,
        ["maxEntries"] = usage.MaxEntries,
        ["bytes"] = usage.Bytes,
        ["maxBytes"] = usage.MaxBytes,
        ["shares"] = new JArray(usage.Shares.Select(Of)),
        ["buckets"] = new JArray(usage.Buckets.Select(Of)),
        ["blocked"] = new JArray(usage.BlockedOwners.Select(owner => owner.ToString())),
    };

    public static JObject Of(ReencryptionResult result) => new()
    {
        ["rewritten"] = result.Rewritten,
        ["left"] = new JArray(result.Left.Select(entry => new JObject
        {
            ["kind"] = Of(entry.Kind), ["name"] = entry.Name, ["writer"] = entry.Writer.ToString(), ["bucket"] = entry.Bucket,
        })),
    };

    public static JObject Of(PruneResult result, bool isDryRun) => new()
    {
        ["dryRun"] = isDryRun, ["operator"] = result.IsOperator, ["removed"] = new JArray(result.Removed.Select(Of)),
    };

    private static JObject Of(BucketUsage bucket) => new()
    {
        ["name"] = bucket.Name,
        ["id"] = bucket.Id,
        ["kept"] = bucket.IsKept,
        ["catchUp"] = Of(bucket.CatchUp),
        ["incomplete"] = bucket.IsIncomplete,
        ["pending"] = bucket.PendingCount,
        ["entries"] = bucket.Entries,
        ["bytes"] = bucket.Bytes,
        ["quota"] = bucket.Quota,
        ["unreadable"] = bucket.Unreadable,
        ["keepers"] = new JArray(bucket.Keepers.Select(keeper => keeper.ToString())),
        ["shares"] = new JArray(bucket.Shares.Select(Of)),
    };

    private static JObject Of(StorageShare share) => new()
    {
        ["kind"] = Of(share.Kind), ["name"] = share.Name, ["owner"] = share.Owner?.ToString(), ["entries"] = share.Entries, ["bytes"] = share.Bytes,
        ["bucket"] = share.Bucket,
    };

    private static string Of(CatchUpState state) => state == CatchUpState.TimedOut ? "timed-out" : state.ToString().ToLowerInvariant();

    private static string Of(DocumentKind kind) => kind.ToString().ToLowerInvariant();

    private static string Of(DocumentSpace space) => space.ToString().ToLowerInvariant();
}
