namespace PeerPigeon.Core;

/// <summary>Ensures that a peer keeps two full neighbours, which forward every kind of frame, in addition to partial ones.</summary>
/// <remarks>
/// A native peer is partial if it is older or declares so, and a legacy peer forwards only what 1.1.3 knows. A peer with only such neighbours
/// receives no member announcements, and its acknowledgements are lost. These links still keep the component connected, which hides the problem.
/// </remarks>
internal static class FullNeighbours
{
    public const int Wanted = 2;

    /// <summary>
    /// The number of links that do not count towards <see cref="Wanted"/>. Zero unless a neighbour is a partial native peer, or no neighbour is full
    /// although a full peer is known.
    /// </summary>
    public static int Others(TopologyState state)
    {
        var hasPartial = false;
        var others = 0;
        foreach ((_, OpenLink link) in state.Links)
        {
            hasPartial |= link.IsPartial;
            others += IsFull(link) ? 0 : 1;
        }

        return hasPartial || (others == state.Links.Count && IsAnyKnown(state)) ? others : 0;
    }

    public static bool IsOneOfTheLast(TopologyState state, OpenLink link) =>
        IsFull(link) && Others(state) is > 0 and var others && state.Links.Count - others <= Wanted;

    private static bool IsFull(OpenLink link) => link is { IsOurs: true, IsPartial: false };

    private static bool IsAnyKnown(TopologyState state)
    {
        foreach ((_, KnownPeer known) in state.Known)
        {
            if (known is { Traits: { IsOurs: true, IsPartial: false, CanLink: true }, IsAbsent: false })
                return true;
        }

        return false;
    }
}
