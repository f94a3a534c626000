using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>One row of the link list of the HTTP API and the dashboard.</summary>
/// <param name="Member">The member at its other end; null if that peer is not a known member.</param>
internal sealed record ListedLink(MeshPeer Peer, MeshMember? Member)
{
    /// <summary>The word that selects on-demand links in a search.</summary>
    public const string OnDemand = "on-demand";

    /// <summary>The open links, sorted by name. Unnamed peers come last.</summary>
    public static ListedLink[] Of(IPeerPigeonMesh mesh, bool includeOnDemand) =>
    [
        .. mesh.GetPeers().Concat(includeOnDemand ? mesh.GetOnDemandLinks() : [])
            .Select(peer => new ListedLink(peer, mesh.MemberOf(peer.PeerId)))
            .OrderBy(row => row.Member?.Name is null).ThenBy(row => row.Member?.Name, StringComparer.OrdinalIgnoreCase),
    ];

    public bool Matches(string? search) =>
        ListedMember.Matches(search, Peer.PeerId, [Member?.Name, Member?.NodeType.ToText(), Peer.Path, Peer.IsOnDemand ? OnDemand : null]);
}
