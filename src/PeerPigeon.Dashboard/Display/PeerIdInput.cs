using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Display;

/// <summary>Reads a peer id, the beginning of one as the pages show it, or a member's name.</summary>
internal static class PeerIdInput
{
    /// <summary>The limit of an input field. It is far above any valid name or key, so that truncated input is refused anyway.</summary>
    public const int MaxLength = 2_000;

    private const int MinPrefix = 6;

    /// <exception cref="MeshException">It matches no peer, or several.</exception>
    public static PeerId Read(IPeerPigeonMesh mesh, string typed)
    {
        typed = typed.Trim();
        if (mesh.FindPeer(typed) is { } peer)
            return peer;
        PeerId[] matching = [.. Known(mesh).Where(id => typed.Length >= MinPrefix && $"{id}".StartsWith(typed, StringComparison.OrdinalIgnoreCase))];
        return matching switch
        {
            [var one] => one,
            [] => throw new MeshException(
                MeshErrors.UnknownPeer,
                $"'{Printable.Brief(typed)}' is not the name of a member, the beginning of a known id, or an id of {PeerId.TextLength} "
                + "hexadecimal characters."),
            _ => throw MemberNames.Ambiguous(typed, matching),
        };
    }

    /// <summary>This peer, the members and the linked peers.</summary>
    public static IEnumerable<PeerId> Known(IPeerPigeonMesh mesh) => mesh.GetMembers().Members.Select(member => member.PeerId)
        .Concat(mesh.GetPeers().Select(link => link.PeerId)).Distinct().Order().Prepend(mesh.PeerId);
}
