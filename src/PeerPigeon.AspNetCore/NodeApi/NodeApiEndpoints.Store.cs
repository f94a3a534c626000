using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// Maintenance of the document store.
internal sealed partial class NodeApiEndpoints
{
    private ApiRoute[] StoreRoutes() =>
    [
        new("GET", "/api/store", "Get the usage and catch-up state of the document store", UsageAsync)
        {
            Query =
            [
                ("wait", "integer", $"Seconds to wait while `catchUp` is pending, 1 to {DocumentFields.MaxTimeoutSeconds}."),
                ("bucket", "string", "Report `catchUp`, `pending` and `shares` for this bucket, and list it even if the peer does not keep it."),
            ],
            Responses = [(200, typeof(StoreBody), Json)],
            Problems = [400, 409, 507],
        },
        new("PUT", "/api/store/blocked/{owner}", "Block an owner and drop its documents from this peer", async http =>
            await OkAsync(http, new JObject { ["dropped"] = await _commands.Storage.BlockOwnerAsync(OwnerIn(http), http.RequestAborted) }))
        {
            Responses = [(200, typeof(OwnerBlockedBody), Json)],
            Problems = [400, 409, 507],
        },
        new("DELETE", "/api/store/blocked/{owner}", "Unblock an owner", async http =>
        {
            await _commands.Storage.UnblockOwnerAsync(OwnerIn(http), http.RequestAborted);
            await OkAsync(http, new JObject { ["dropped"] = 0 });
        })
        {
            Responses = [(200, typeof(OwnerBlockedBody), Json)],
            Problems = [400, 409, 507],
        },
        new("POST", "/api/store/reencrypt", "Re-encrypt writable documents with the newest network key", async http =>
            await OkAsync(http, MeshJson.Of(await _commands.Storage.ReencryptAsync(http.RequestAborted))))
        {
            Responses = [(200, typeof(ReencryptedBody), Json)],
            Problems = [409, 507],
        },
        new("POST", "/api/store/prune", "Remove what departed members have left behind", PruneAsync)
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
    ];

    private PeerId OwnerIn(HttpContext http) =>
        _commands.WithNames(CommandFields.Of(new JObject { ["owner"] = (string?)http.Request.RouteValues["owner"] })).Peer("owner");

    // A dry run that is requested in the body must not be carried out.
    private async Task PruneAsync(HttpContext http)
    {
        if ((await BodyAsync(http)).Names.Any())
            throw new MeshException(MeshErrors.BadCommand, "this call reads no body; put its fields in the query, such as ?dryRun");
        await OkAsync(http, await StoreMaintenance.PruneAsync(_commands.Storage, QueryOf(http), http.RequestAborted));
    }

    private async Task UsageAsync(HttpContext http) =>
        await OkAsync(http, await StoreMaintenance.UsageAsync(_commands.Storage, QueryOf(http), http.RequestAborted));
}
