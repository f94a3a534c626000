using PeerPigeon.Actors.Hosting;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Judges a change of a room's listed options by the network that they select.</summary>
internal static class ListedNetwork
{
    /// <summary>Whether the options have the same network name and the same key text.</summary>
    public static bool IsUnchanged(PeerOptions former, PeerOptions listed) =>
        former.NetworkName == listed.NetworkName && former.NetworkKey == listed.NetworkKey;

    /// <returns>Null if the listed options select the network of the former ones, with the same key or a rotated one.</returns>
    public static MeshRegistry.Problem? FindProblem(string room, PeerOptions former, PeerOptions listed)
    {
        if (IsUnchanged(former, listed))
            return null;
        if (FindInvalidKey(room, listed) is { } invalid)
            return invalid;

        bool hasSameName = (former.NetworkName ?? room) == (listed.NetworkName ?? room);
        return hasSameName && HaveSameNetworks(KeyOf(former), KeyOf(listed)) ? null : OtherNetwork(room);
    }

    public static MeshRegistry.Problem? FindInvalidKey(string room, PeerOptions listed) =>
        listed.NetworkKey is null || NetworkKey.TryParse(listed.NetworkKey, out _, out string? error)
            ? null
            : new MeshRegistry.Problem(room, MeshRegistry.Problem.InvalidKey, $"the listed key is invalid: {error}", "correct it in the source");

    public static MeshRegistry.Problem OtherNetwork(string room) => new(
        room, MeshRegistry.Problem.OtherNetwork, "the listed key or network name selects another network than the one that the room has used",
        "restore them in the source, or call MeshRegistry.ReopenAsync on each replica to move the room");

    /// <returns>Null unless the options have a valid key.</returns>
    public static NetworkKey? KeyOf(PeerOptions options) => NetworkKey.TryParse(options.NetworkKey, out NetworkKey? key, out _) ? key : null;

    private static bool HaveSameNetworks(NetworkKey? one, NetworkKey? other) =>
        one is null || other is null ? one == other : one.HasSameNetworks(other);
}
