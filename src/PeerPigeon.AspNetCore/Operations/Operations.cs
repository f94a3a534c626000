namespace PeerPigeon.AspNetCore;

/// <summary>The table from which the HTTP API, JSON Lines, the OpenAPI document and the tool get their calls.</summary>
internal static class Operations
{
    public static Operation[] All { get; } =
    [
        .. PeerOperations.All, .. MessagingOperations.All, .. QueueOperations.All, .. RosterOperations.All, .. FleetOperations.All,
        .. StoreOperations.All,
    ];
}
