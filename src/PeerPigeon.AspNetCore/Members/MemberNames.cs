using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Translates between peer ids and member names, using the mesh's current member list.</summary>
internal static class MemberNames
{
    // A name is looked up for every message, so each immutable member list is indexed once.
    private static readonly ConditionalWeakTable<MeshMembers, ILookup<PeerId, MeshMember>> Indexes = [];

    /// <summary>The roster of a peer; null unless its home network is managed.</summary>
    public static MeshRoster? FindRoster(this IPeerPigeonMesh mesh) => mesh is PeerPigeonMesh { Roster: { IsManaged: true } roster } ? roster : null;

    /// <summary>The name that a peer claims, or null.</summary>
    public static string? NameOf(this IPeerPigeonMesh mesh, PeerId id) => id == mesh.PeerId ? mesh.GetStatus().Name : mesh.MemberOf(id)?.Name;

    /// <summary>The member with this id, or null if it is not known.</summary>
    public static MeshMember? MemberOf(this IPeerPigeonMesh mesh, PeerId id) =>
        Indexes.GetValue(mesh.GetMembers(), static list => list.Members.ToLookup(member => member.PeerId))[id].FirstOrDefault();

    /// <summary>The name of a message's sender. An unsigned message has none, because anyone could have written it.</summary>
    public static string? SenderOf(this IPeerPigeonMesh mesh, MeshMessage message) => message.Verified ? mesh.NameOf(message.From) : null;

    /// <inheritdoc cref="Label" />
    public static string LabelOf(this IPeerPigeonMesh mesh, PeerId id) => Label(id, mesh.NameOf(id));

    /// <summary>The name and the short id. The id is always shown, because any member can claim any name.</summary>
    public static string Label(PeerId id, string? name) => name is null ? id.ToShortString() : $"{Printable.Of(name)} ({id.ToShortString()})";

    /// <summary>Resolves a peer id or member name, or returns null. Only members of the home network are found by name.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.AmbiguousName"/>.</exception>
    public static PeerId? FindPeer(this IPeerPigeonMesh mesh, string nameOrId)
    {
        if (PeerId.TryParse(nameOrId, out PeerId id))
            return id;
        MeshStatus status = mesh.GetStatus();
        IEnumerable<PeerId> others = mesh.GetMembers().Members
            .Where(member => IsSame(member.Name, nameOrId) && member.NetworkName == status.OriginalNetworkName)
            .Select(member => member.PeerId);
        PeerId[] named = IsSame(status.Name, nameOrId) ? [status.PeerId, .. others] : [.. others];
        return named switch { [] => null, [PeerId one] => one, _ => throw Ambiguous(nameOrId, named) };
    }

    /// <summary>Compares names as the mesh does.</summary>
    public static bool IsSame(string? one, string? other) => To.NormalizeName(one) == To.NormalizeName(other);

    public static MeshException Ambiguous(string text, IReadOnlyCollection<PeerId> members) => new(
        MeshErrors.AmbiguousName, $"'{Printable.Brief(text)}' matches {members.Count} members: {string.Join(", ", members.Take(16))}; use an id");
}
