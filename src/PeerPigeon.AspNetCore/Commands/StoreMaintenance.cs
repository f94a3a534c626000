using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>The maintenance calls that the HTTP API and JSON Lines share. Without the field <c>bucket</c> they cover all buckets.</summary>
internal static class StoreMaintenance
{
    /// <summary>The largest value of <c>olderThan</c>: 100 years.</summary>
    public const int MaxDays = 36_500;

    public static async Task<StoreBody> UsageAsync(IMeshStorage home, StoreQuery query, CancellationToken stop)
    {
        IMeshStorage storage = BucketOf(home, query.Bucket);
        bool isScoped = query.Bucket is not null;
        TimeSpan? wait = query.Wait is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
        bool mayWait = wait is not null && await storage.WaitUntilCaughtUpAsync(wait.Value, stop) != CatchUpState.Pending && !isScoped;
        StorageUsage usage = await storage.GetUsageAsync(stop);
        if (mayWait && usage.Buckets.Where(IsPending).Select(bucket => bucket.Name).OfType<string>().ToArray() is { Length: > 0 } pending)
        {
            foreach (string bucket in pending)
            {
                if (await home.Bucket(bucket).WaitUntilCaughtUpAsync(wait!.Value, stop) == CatchUpState.Pending)
                    break;
            }

            usage = await storage.GetUsageAsync(stop);
        }

        return isScoped || usage.Buckets.IsEmpty
            ? StoreBody.Of(usage, storage.NetworkName, storage.CatchUp, storage.PendingCount)
            : StoreBody.Of(
                usage, storage.NetworkName, usage.Buckets.Any(IsPending) ? CatchUpState.Pending : storage.CatchUp,
                usage.Buckets.Sum(bucket => bucket.PendingCount));

        static bool IsPending(BucketUsage bucket) => bucket is { IsKept: true, CatchUp: CatchUpState.Pending };
    }

    public static async Task<PrunedBody> PruneAsync(IMeshStorage home, PruneQuery query, CancellationToken stop)
    {
        PruneOptions options = new()
        {
            DryRun = query.DryRun,
            AllBuckets = query.Bucket is null,
            Owners = [.. (query.Owner?.Split(',') ?? []).Select(OwnerOf)],
            Unreadable = query.Unreadable,
            DroppedBuckets = query.Dropped,
        };
        if (query.OlderThan is { } days)
            options = options with { OlderThan = TimeSpan.FromDays(days) };
        PruneResult result = await BucketOf(home, query.Bucket).PruneAsync(options, stop);
        return new(options.DryRun, result.IsOperator, [.. result.Removed.Select(StoreShareBody.Of)]);
    }

    private static IMeshStorage BucketOf(IMeshStorage home, string? name) => name is null ? home : home.Bucket(name);

    private static PeerId OwnerOf(string text) => PeerId.TryParse(text, out PeerId id) ? id : throw new MeshException(
        MeshErrors.BadPeerId, $"'owner' has '{Printable.Brief(text)}'; give all {PeerId.TextLength} characters of the id, as the store's usage shows it");
}
