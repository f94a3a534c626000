namespace PeerPigeon.Protocol;

/// <summary>One entry of a hub's public network list, <c>/networks</c>.</summary>
/// <param name="Name">The network's name.</param>
/// <param name="Peers">The number of peers that have it as their home network.</param>
/// <param name="Active">The number of peers currently in it, whatever their home network.</param>
/// <param name="Fallback">The number of its peers that have fallen back to another network.</param>
public sealed record NetworkListing(NetworkName Name, int Peers, int Active, int Fallback);
