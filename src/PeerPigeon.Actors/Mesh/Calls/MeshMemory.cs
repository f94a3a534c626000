using System.Collections.Immutable;

namespace PeerPigeon.Actors;

/// <summary>Exposes what a mesh has saved in its state directory, for suggestions in pages and prompts.</summary>
internal static class MeshMemory
{
    /// <summary>The home networks in which a hub accepted this peer, the newest first; none without a state directory.</summary>
    public static ImmutableArray<PreferredNetwork> NetworksOf(IPeerPigeonMesh mesh) => (mesh as PeerPigeonMesh)?.Preferences.Networks ?? [];
}
