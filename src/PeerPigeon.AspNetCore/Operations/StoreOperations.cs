namespace PeerPigeon.AspNetCore;

/// <summary>Maintenance of the document store.</summary>
internal static class StoreOperations
{
    public static Operation<StoreQuery, StoreBody> Usage { get; } = Operation.WithQuery<StoreQuery, StoreBody>(
        "storeUsage", "GET", "/api/store", "Get the usage and catch-up state of the document store",
        static async (mesh, query, stop) => await StoreMaintenance.UsageAsync(mesh.Storage, query, stop)) with
    {
        Problems = [400, 409, 507],
    };

    public static Operation<OwnerQuery, OwnerBlockedBody> Block { get; } = Operation.WithQuery<OwnerQuery, OwnerBlockedBody>(
        command: null, "PUT", "/api/store/blocked/{owner}", "Block an owner and drop its documents from this peer",
        static async (mesh, query, stop) => new(await mesh.Storage.BlockOwnerAsync(query.Owner, stop))) with
    {
        Problems = [400, 409, 507],
    };

    public static Operation<OwnerQuery, OwnerBlockedBody> Unblock { get; } = Operation.WithQuery<OwnerQuery, OwnerBlockedBody>(
        command: null, "DELETE", "/api/store/blocked/{owner}", "Unblock an owner",
        UnblockAsync) with
    {
        Problems = [400, 409, 507],
    };

    public static Operation<NoFields, ReencryptedBody> Reencrypt { get; } = Operation.WithQuery<NoFields, ReencryptedBody>(
        command: null, "POST", "/api/store/reencrypt", "Re-encrypt writable documents with the newest network key",
        static async (mesh, _, stop) => ReencryptedBody.Of(await mesh.Storage.ReencryptAsync(stop))) with
    {
        Problems = [409, 507],
    };

    public static Operation<PruneQuery, PrunedBody> Prune { get; } = Operation.WithQuery<PruneQuery, PrunedBody>(
        "storePrune", "POST", "/api/store/prune", "Remove what departed members have left behind",
        static async (mesh, query, stop) => await StoreMaintenance.PruneAsync(mesh.Storage, query, stop)) with
    {
        Description = "Other members remove owned documents only if they list this peer in storage.operators. Counters keep their values.",
        Problems = [400, 403, 409, 503, 507],
    };

    public static Operation<NoFields, LossesClearedBody> ClearLosses { get; } = Operation.WithQuery<NoFields, LossesClearedBody>(
        command: null, "DELETE", "/api/store/losses", "Clear the reported storage losses",
        static async (mesh, _, stop) => new([.. await mesh.Mesh.ClearStorageLossesAsync(stop)])) with
    {
        Description = "Nothing is recovered or deleted. Health checks stop reporting the losses.",
        Problems = [409, 507],
    };

    public static Operation[] All => [Usage, Block, Unblock, Reencrypt, Prune, ClearLosses];

    private static async ValueTask<OwnerBlockedBody> UnblockAsync(MeshCommands mesh, OwnerQuery query, CancellationToken stop)
    {
        await mesh.Storage.UnblockOwnerAsync(query.Owner, stop);
        return new(Dropped: 0);
    }
}
