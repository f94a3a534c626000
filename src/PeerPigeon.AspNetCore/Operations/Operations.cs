namespace PeerPigeon.AspNetCore;

/// <summary>The table from which the HTTP API, JSON Lines and the OpenAPI document get their calls.</summary>
internal static class Operations
{
    public static Operation[] All { get; } =
    [
        .. PeerOperations.All, .. MessagingOperations.All, .. QueueOperations.All, .. RosterOperations.All, .. FleetOperations.All,
        .. StoreOperations.All,
    ];
}
