namespace PeerPigeon.Hub;

/// <summary>An entry of the hub's directory: the session that owns a peer id.</summary>
/// <param name="ConnectedAt">When the session was accepted.</param>
internal sealed record DirectoryEntry(HubSession Session, DateTimeOffset ConnectedAt);
