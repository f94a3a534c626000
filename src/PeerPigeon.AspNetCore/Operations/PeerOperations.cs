namespace PeerPigeon.AspNetCore;

/// <summary>The peer's status and its connection.</summary>
internal static class PeerOperations
{
    public static Operation[] All { get; } =
    [
        Operation.Of<StatusBody>("status", "GET", "/api/status", "Get the peer's status",
            static (mesh, _, _) => new(mesh.Status())),
        Operation.Of<PeerBody[]>("peers", "GET", "/api/peers", "List linked peers",
            static (mesh, fields, _) => new(mesh.Peers(fields.OptionalFlag("all")))) with
        {
            Query = [("all", "boolean", "Also list the on-demand links of busy sessions and streams.")],
            Problems = [400],
        },
        Operation.Of<MembersBody>("members", "GET", "/api/members", "List the members of the active network",
            static (mesh, fields, _) => new(mesh.Members(fields.OptionalText("search")))) with
        {
            Query = [("search", "string", "Words that must each occur in the name, node type, path or a KEY=VALUE tag, or begin the id, in any case.")],
        },
        Operation.Of<NetworkBody[]>("networks", "GET", "/api/networks", "List the hub's networks",
            static async (mesh, _, stop) => await mesh.NetworksAsync(stop)) with
        {
            Description = "Unlisted networks are omitted.",
            IsForRooms = false,
            Problems = [409, 502],
        },
        Operation.Of<NetworkRequest, StatusBody>(command: null, "PUT", "/api/network", "Choose the home network",
            static async (mesh, request, stop) => await mesh.SetNetworkAsync(request.NetworkName, stop)) with
        {
            Description = "Returns 409 connected_already unless the peer is disconnected. Waiting to reconnect counts as connected.",
            IsForRooms = false,
            Problems = [400, 409],
        },
        Operation.Of<FallbackRequest, StatusBody>("fallback", "PUT", "/api/fallback", "Allow or forbid fallback to the global network",
            static async (mesh, request, stop) => await mesh.SetFallbackAsync(request.Allow, stop)) with
        {
            Description = "Returns when the choice is saved; after 507, it is only in effect. At the next start, the option AllowGlobalFallback "
                + "overrides it, and a private or managed network uses only that option.",
            IsForRooms = false,
            Problems = [400, 507],
        },
        Operation.Of<ConnectRequest, StatusBody>("connect", "POST", "/api/connect", "Connect to a hub",
            static async (mesh, request, stop) => await mesh.ConnectAsync(request.Url is { } url ? HubUrl.Parse(url) : null, stop)) with
        {
            IsBodyOptional = true,
            Problems = [400, 409, 503],
        },
        Operation.Of<StatusBody>("disconnect", "POST", "/api/disconnect", "Leave the network",
            static async (mesh, _, stop) => await mesh.DisconnectAsync(stop)),
    ];
}
