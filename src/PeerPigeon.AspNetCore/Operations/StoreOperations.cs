namespace PeerPigeon.AspNetCore;

/// <summary>Maintenance of the document store.</summary>
internal static class StoreOperations
{
    public static Operation[] All { get; } =
    [
        Operation.Of<StoreBody>("storeUsage", "GET", "/api/store", "Get the usage and catch-up state of the document store",
            static async (mesh, fields, stop) => await StoreMaintenance.UsageAsync(mesh.Storage, fields, stop)) with
        {
            Query =
            [
                ("wait", "integer", $"Seconds to wait while `catchUp` is pending, 1 to {DocumentFields.MaxTimeoutSeconds}."),
                ("bucket", "string", "Report `catchUp`, `pending` and `shares` for this bucket, and list it even if the peer does not keep it."),
            ],
            Problems = [400, 409, 507],
        },
        Operation.Of<OwnerBlockedBody>(command: null, "PUT", "/api/store/blocked/{owner}", "Block an owner and drop its documents from this peer",
            static async (mesh, fields, stop) => new(await mesh.Storage.BlockOwnerAsync(fields.Peer("owner"), stop))) with
        {
            Problems = [400, 409, 507],
        },
        Operation.Of<OwnerBlockedBody>(command: null, "DELETE", "/api/store/blocked/{owner}", "Unblock an owner",
            UnblockAsync) with
        {
            Problems = [400, 409, 507],
        },
        Operation.Of<ReencryptedBody>(command: null, "POST", "/api/store/reencrypt", "Re-encrypt writable documents with the newest network key",
            static async (mesh, _, stop) => ReencryptedBody.Of(await mesh.Storage.ReencryptAsync(stop))) with
        {
            Problems = [409, 507],
        },
        Operation.Of<PrunedBody>("storePrune", "POST", "/api/store/prune", "Remove what departed members have left behind",
            static async (mesh, fields, stop) => await StoreMaintenance.PruneAsync(mesh.Storage, fields, stop)) with
        {
            Description = "Other members remove owned documents only if they list this peer in storage.operators. Counters keep their values.",
            Query =
            [
                ("dryRun", "boolean", "Only list what would be removed."),
                ("bucket", "string", "Prune only this bucket. Default: all buckets of this peer."),
                ("olderThan", "integer", "Days without a write after which an absent member counts as departed. Default: 30."),
                ("owner", "string", "Prune only these absent members, whenever they last wrote: ids, separated by commas."),
                ("unreadable", "boolean", "Instead delete the entries that need a network key which this peer lacks, on all members."),
                ("dropped", "boolean", "Instead erase the buckets that this peer no longer keeps, even if no other member has a copy."),
            ],
            Problems = [400, 403, 409, 503, 507],
        },
        Operation.Of<LossesClearedBody>(command: null, "DELETE", "/api/store/losses", "Clear the reported storage losses",
            static async (mesh, _, stop) => new([.. await mesh.Mesh.ClearStorageLossesAsync(stop)])) with
        {
            Description = "Nothing is recovered or deleted. Health checks stop reporting the losses.",
            Problems = [409, 507],
        },
    ];

    private static async ValueTask<OwnerBlockedBody> UnblockAsync(MeshCommands mesh, CommandFields fields, CancellationToken stop)
    {
        await mesh.Storage.UnblockOwnerAsync(fields.Peer("owner"), stop);
        return new(Dropped: 0);
    }
}
