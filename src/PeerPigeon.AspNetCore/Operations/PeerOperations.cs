using static System.Net.Mime.MediaTypeNames.Application;

namespace PeerPigeon.AspNetCore;

/// <summary>The peer's status and its connection.</summary>
internal static class PeerOperations
{
    public static Operation[] All { get; } =
    [
        new("status", "GET", "/api/status", "Get the peer's status",
            static (mesh, _, _) => new(mesh.Status()))
        {
            Responses = [(200, typeof(StatusBody), Json)],
        },
        new("peers", "GET", "/api/peers", "List linked peers",
            static (mesh, fields, _) => new(mesh.Peers(fields.OptionalFlag("all"))))
        {
            Query = [("all", "boolean", "Also list the on-demand links of busy sessions and streams.")],
            Responses = [(200, typeof(PeerBody[]), Json)],
            Problems = [400],
        },
        new("members", "GET", "/api/members", "List the members of the active network",
            static (mesh, fields, _) => new(mesh.Members(fields.OptionalText("search"))))
        {
            Query = [("search", "string", "Words that must each occur in the name, node type, path or a KEY=VALUE tag, or begin the id, in any case.")],
            Responses = [(200, typeof(MembersBody), Json)]
        },
        new("networks", "GET", "/api/networks", "List the hub's networks",
            static async (mesh, _, stop) => await mesh.NetworksAsync(stop))
        {
            Description = "Unlisted networks are omitted.",
            IsForRooms = false,
            Responses = [(200, typeof(NetworkBody[]), Json)],
            Problems = [409, 502],
        },
        new(Command: null, "PUT", "/api/network", "Choose the home network",
            static async (mesh, fields, stop) => await mesh.SetNetworkAsync(fields.Text("networkName"), stop))
        {
            Description = "Returns 409 connected_already unless the peer is disconnected. Waiting to reconnect counts as connected.",
            IsForRooms = false,
            Body = typeof(NetworkRequest),
            Responses = [(200, typeof(StatusBody), Json)],
            Problems = [400, 409],
        },
        new("fallback", "PUT", "/api/fallback", "Allow or forbid fallback to the global network",
            static async (mesh, fields, stop) => await mesh.SetFallbackAsync(fields.Flag("allow"), stop))
        {
            Description = "Returns when the choice is saved; after 507, it is only in effect. At the next start, the option AllowGlobalFallback "
                + "overrides it, and a private or managed network uses only that option.",
            IsForRooms = false,
            Body = typeof(FallbackRequest),
            Responses = [(200, typeof(StatusBody), Json)],
            Problems = [400, 507],
        },
        new("connect", "POST", "/api/connect", "Connect to a hub",
            static async (mesh, fields, stop) => await mesh.ConnectAsync(fields.OptionalHub("url"), stop))
        {
            Body = typeof(ConnectRequest),
            IsBodyOptional = true,
            Responses = [(200, typeof(StatusBody), Json)],
            Problems = [400, 409, 503],
        },
        new("disconnect", "POST", "/api/disconnect", "Leave the network",
            static async (mesh, _, stop) => await mesh.DisconnectAsync(stop))
        {
            Responses = [(200, typeof(StatusBody), Json)],
        },
    ];
}
