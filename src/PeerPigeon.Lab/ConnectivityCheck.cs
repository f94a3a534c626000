namespace PeerPigeon.Lab;

/// <summary>The state of a peer, as its events report it.</summary>
/// <param name="Name">Its name in the lab.</param>
/// <param name="Network">The network that it is in.</param>
/// <param name="Links">The ids of the peers with which it has open links in that network.</param>
internal sealed record PeerSnapshot(string Name, string Id, string? Network, IReadOnlyCollection<string> Links);

/// <summary>Checks that peers form a connected graph in one network.</summary>
internal static class ConnectivityCheck
{
    /// <summary>Returns the failure, or null if they do. A link counts only if both ends report it.</summary>
    public static string? Check(IReadOnlyList<PeerSnapshot> peers)
    {
        PeerSnapshot first = peers[0];
        if (peers.FirstOrDefault(peer => peer.Network is null || peer.Network != first.Network) is { } other)
            return other.Network is null
                ? $"{other.Name} has not joined a network yet"
                : $"{first.Name} is in {first.Network}, {other.Name} in {other.Network}";

        List<PeerSnapshot> reached = [first], apart = [.. peers.Skip(1)];
        while (apart.Find(peer => reached.Exists(near => near.Links.Contains(peer.Id) && peer.Links.Contains(near.Id))) is { } next)
        {
            reached.Add(next);
            apart.Remove(next);
        }

        return apart.Count == 0 ? null : $"there is no path from {first.Name} to {string.Join(", ", apart.Select(peer => peer.Name))}";
    }
}
