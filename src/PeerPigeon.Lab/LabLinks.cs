namespace PeerPigeon.Lab;

/// <summary>What a peer says of itself.</summary>
/// <param name="Name">Its name in the lab.</param>
/// <param name="Id">Its id.</param>
/// <param name="Network">The network that it is in.</param>
/// <param name="Links">The ids with which it has open links there.</param>
internal sealed record LabNode(string Name, string Id, string? Network, IReadOnlyCollection<string> Links);

/// <summary>Whether peers are linked with each other.</summary>
internal static class LabLinks
{
    /// <summary>What keeps them from being in one network and in one piece; null: they are. A link counts if both ends know of it.</summary>
    public static string? Lacking(IReadOnlyList<LabNode> peers)
    {
        LabNode first = peers[0];
        if (peers.FirstOrDefault(peer => peer.Network is null || peer.Network != first.Network) is { } other)
            return other.Network is null
                ? $"{other.Name} is in no network yet"
                : $"{first.Name} is in {first.Network}, {other.Name} in {other.Network}";

        List<LabNode> reached = [first], apart = [.. peers.Skip(1)];
        while (apart.Find(peer => reached.Exists(near => near.Links.Contains(peer.Id) && peer.Links.Contains(near.Id))) is { } next)
        {
            reached.Add(next);
            apart.Remove(next);
        }

        return apart.Count == 0 ? null : $"no links lead from {first.Name} to {string.Join(", ", apart.Select(peer => peer.Name))}";
    }
}
