using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>The names of the members that run subscribers, as this peer knows them at the first lookup.</summary>
internal sealed class ReplicaNames(IPeerPigeonMesh mesh)
{
    private Dictionary<PeerId, string?>? _names;

    /// <returns>Null if the member has no name, or is not known here.</returns>
    public string? Find(PeerId replica) => (_names ??= Read()).GetValueOrDefault(replica);

    // An ordinary member keeps no member table, and an admin that is a leaf lists few members.
    private Dictionary<PeerId, string?> Read()
    {
        MeshStatus self = mesh.GetStatus();
        Dictionary<PeerId, string?> names = new() { [self.PeerId] = self.Name };
        foreach (MeshMember member in mesh.FindMembers(To.All).Where(member => member.NetworkName == self.OriginalNetworkName))
            names.TryAdd(member.PeerId, member.Name);
        foreach (MeshMembers.Entry member in mesh.GetMemberTable())
            names.TryAdd(member.PeerId, member.Name);
        return names;
    }
}
