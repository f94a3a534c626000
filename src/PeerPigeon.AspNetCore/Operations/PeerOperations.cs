namespace PeerPigeon.AspNetCore;

/// <summary>The peer's status and its connection.</summary>
internal static class PeerOperations
{
    public static Operation<NoFields, StatusBody> Status { get; } = Operation.WithQuery<NoFields, StatusBody>(
        "status", "GET", "/api/status", "Get the peer's status",
        static (mesh, _, _) => new(mesh.Status()));

    public static Operation<PeersQuery, PeerBody[]> Peers { get; } = Operation.WithQuery<PeersQuery, PeerBody[]>(
        "peers", "GET", "/api/peers", "List linked peers",
        static (mesh, query, _) => new(mesh.Peers(query.All))) with
    {
        Problems = [400],
    };

    public static Operation<MembersQuery, MembersBody> Members { get; } = Operation.WithQuery<MembersQuery, MembersBody>(
        "members", "GET", "/api/members", "List the members of the active network",
        static (mesh, query, _) => new(mesh.Members(query.Search)));

    public static Operation<NoFields, NetworkBody[]> Networks { get; } = Operation.WithQuery<NoFields, NetworkBody[]>(
        "networks", "GET", "/api/networks", "List the hub's networks",
        static async (mesh, _, stop) => await mesh.NetworksAsync(stop)) with
    {
        Description = "Unlisted networks are omitted.",
        IsForRooms = false,
        Problems = [409, 502],
    };

    public static Operation<NetworkRequest, StatusBody> SetNetwork { get; } = Operation.WithBody<NetworkRequest, StatusBody>(
        command: null, "PUT", "/api/network", "Choose the home network",
        static async (mesh, request, stop) => await mesh.SetNetworkAsync(request.NetworkName, stop)) with
    {
        Description = "Returns 409 connected_already unless the peer is disconnected. Waiting to reconnect counts as connected.",
        IsForRooms = false,
        Problems = [400, 409],
    };

    public static Operation<FallbackRequest, StatusBody> SetFallback { get; } = Operation.WithBody<FallbackRequest, StatusBody>(
        "fallback", "PUT", "/api/fallback", "Allow or forbid fallback to the global network",
        static async (mesh, request, stop) => await mesh.SetFallbackAsync(request.Allow, stop)) with
    {
        Description = "Returns when the choice is saved; after 507, it is only in effect. At the next start, the option AllowGlobalFallback "
            + "overrides it, and a private or managed network uses only that option.",
        IsForRooms = false,
        Problems = [400, 507],
    };

    public static Operation<ConnectRequest, StatusBody> Connect { get; } = Operation.WithBody<ConnectRequest, StatusBody>(
        "connect", "POST", "/api/connect", "Connect to a hub",
        static async (mesh, request, stop) => await mesh.ConnectAsync(request.Url is { } url ? HubUrl.Parse(url) : null, stop)) with
    {
        IsBodyOptional = true,
        Problems = [400, 409, 503],
    };

    public static Operation<NoFields, StatusBody> Disconnect { get; } = Operation.WithQuery<NoFields, StatusBody>(
        "disconnect", "POST", "/api/disconnect", "Leave the network",
        static async (mesh, _, stop) => await mesh.DisconnectAsync(stop));

    public static Operation[] All => [Status, Peers, Members, Networks, SetNetwork, SetFallback, Connect, Disconnect];
}
