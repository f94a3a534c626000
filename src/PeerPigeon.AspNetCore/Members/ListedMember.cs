using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>One row of the member list of the command line, the HTTP API and the dashboard.</summary>
/// <param name="Path">The <see cref="MeshPeer.Path"/> of the link to it, or <see cref="Forwarded"/>.</param>
internal sealed record ListedMember(MeshMember Member, string Path)
{
    /// <summary>The path of a member that is reached through other members.</summary>
    public const string Forwarded = "forwarded";

    /// <summary>The tags as <c>key=value</c>, sorted.</summary>
    public IEnumerable<string> Tags => Format(Member.Tags);

    public static IEnumerable<string> Format(IReadOnlyDictionary<string, string> tags) =>
        tags.Select(tag => $"{tag.Key}={tag.Value}").Order(StringComparer.Ordinal);

    /// <summary>The other members that match a search, sorted by name. Unnamed ones come last.</summary>
    public static ListedMember[] Search(IPeerPigeonMesh mesh, string? search)
    {
        ILookup<(PeerId, NetworkName), string> paths = mesh.GetPeers().Concat(mesh.GetOnDemandLinks())
            .Where(peer => peer.ConnectedAt is not null)
            .ToLookup(peer => (peer.PeerId, peer.NetworkName), peer => peer.Path);
        return
        [
            .. mesh.FindMembers(To.All)
                .Select(member => new ListedMember(member, paths[(member.PeerId, member.NetworkName)].FirstOrDefault(Forwarded)))
                .Where(row =>
                    Matches(search, row.Member.PeerId, [row.Member.Name, row.Path, row.Member.NodeType.ToText(), .. row.Tags, .. row.Member.Roles]))
                .OrderBy(row => row.Member.Name is null).ThenBy(row => row.Member.Name, StringComparer.OrdinalIgnoreCase),
        ];
    }

    /// <summary>Whether every word of the search begins the id or occurs in one of the texts, ignoring case.</summary>
    public static bool Matches(string? search, PeerId id, string?[] texts) =>
        (To.NormalizeName(search) ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).All(word =>
            id.ToString().StartsWith(word, StringComparison.OrdinalIgnoreCase)
            || texts.Any(text => To.NormalizeName(text)?.Contains(word, StringComparison.OrdinalIgnoreCase) == true));
}
