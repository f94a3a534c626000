using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A temporary ban of an IP address, a peer id, or a peer id at one address.</summary>
/// <param name="Address">The IP address, or the /64 prefix for IPv6; null for all addresses.</param>
/// <param name="PeerId">The peer id; null for all ids at the address. If both are set, the id is banned only at that address.</param>
/// <param name="Until">When the ban expires, on the hub's clock.</param>
public sealed record HubBan(string? Address, PeerId? PeerId, DateTimeOffset Until)
{
    internal bool Covers(string? address, PeerId peer) => (Address is null || Address == address) && (PeerId is null || PeerId.Value.SameBytes(peer));
}
