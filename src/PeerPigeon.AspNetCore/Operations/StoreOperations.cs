using Newtonsoft.Json.Linq;
using static System.Net.Mime.MediaTypeNames.Application;

namespace PeerPigeon.AspNetCore;

/// <summary>Maintenance of the document store.</summary>
internal static class StoreOperations
{
    public static Operation[] All { get; } =
    [
        new("storeUsage", "GET", "/api/store", "Get the usage and catch-up state of the document store",
            static async (mesh, fields, stop) => await StoreMaintenance.UsageAsync(mesh.Storage, fields, stop))
        {
            Query =
            [
                ("wait", "integer", $"Seconds to wait while `catchUp` is pending, 1 to {DocumentFields.MaxTimeoutSeconds}."),
                ("bucket", "string", "Report `catchUp`, `pending` and `shares` for this bucket, and list it even if the peer does not keep it."),
            ],
            Responses = [(200, typeof(StoreBody), Json)],
            Problems = [400, 409, 507],
        },
        new(Command: null, "PUT", "/api/store/blocked/{owner}", "Block an owner and drop its documents from this peer",
            static async (mesh, fields, stop) => new JObject { ["dropped"] = await mesh.Storage.BlockOwnerAsync(fields.Peer("owner"), stop) })
        {
            Responses = [(200, typeof(OwnerBlockedBody), Json)],
            Problems = [400, 409, 507],
        },
        new(Command: null, "DELETE", "/api/store/blocked/{owner}", "Unblock an owner",
            UnblockAsync)
        {
            Responses = [(200, typeof(OwnerBlockedBody), Json)],
            Problems = [400, 409, 507],
        },
        new(Command: null, "POST", "/api/store/reencrypt", "Re-encrypt writable documents with the newest network key",
            static async (mesh, _, stop) => MeshJson.Of(await mesh.Storage.ReencryptAsync(stop)))
        {
            Responses = [(200, typeof(ReencryptedBody), Json)],
            Problems = [409, 507],
        },
        new("storePrune", "POST", "/api/store/prune", "Remove what departed members have left behind",
            static async (mesh, fields, stop) => await StoreMaintenance.PruneAsync(mesh.Storage, fields, stop))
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
            Responses = [(200, typeof(PrunedBody), Json)],
            Problems = [400, 403, 409, 503, 507],
        },
        new(Command: null, "DELETE", "/api/store/losses", "Clear the reported storage losses",
            static async (mesh, _, stop) => new JObject { ["cleared"] = new JArray(await mesh.Mesh.ClearStorageLossesAsync(stop)) })
        {
            Description = "Nothing is recovered or deleted. Health checks stop reporting the losses.",
            Responses = [(200, typeof(LossesClearedBody), Json)],
            Problems = [409, 507],
        },
    ];

    private static async ValueTask<JToken> UnblockAsync(MeshCommands mesh, CommandFields fields, CancellationToken stop)
    {
        await mesh.Storage.UnblockOwnerAsync(fields.Peer("owner"), stop);
        return new JObject { ["dropped"] = 0 };
    }
}
