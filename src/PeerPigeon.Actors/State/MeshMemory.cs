using System.Collections.Immutable;

namespace PeerPigeon.Actors;

/// <summary>What a mesh remembers in its state directory, for pages and prompts that offer it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MeshMemory
{
    /// <summary>The home networks in which a hub accepted this peer, the newest first; none without a state directory.</summary>
    public static ImmutableArray<PreferredNetwork> NetworksOf(IPeerPigeonMesh mesh) => (mesh as PeerPigeonMesh)?.Preferences.Networks ?? [];
}
