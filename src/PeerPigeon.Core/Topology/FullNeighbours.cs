namespace PeerPigeon.Core;

/// <summary>Ensures that a peer whose neighbours are all legacy peers seeks two native ones, which forward every kind of frame.</summary>
/// <remarks>
/// A legacy peer forwards only what 1.1.3 knows. A peer with only such neighbours receives no member announcements, and its acknowledgements are
/// lost. These links still keep the component connected, which hides the problem.
/// </remarks>
internal static class FullNeighbours
{
    public const int Wanted = 2;

    /// <summary>The number of links that do not count towards <see cref="Wanted"/>: all, if none is native although a native peer is known.</summary>
    public static int Others(TopologyState state)
    {
        foreach ((_, OpenLink link) in state.Links)
        {
            if (link.IsOurs)
                return 0;
        }

        return IsAnyKnown(state) ? state.Links.Count : 0;
    }

    private static bool IsAnyKnown(TopologyState state)
    {
        foreach ((_, KnownPeer known) in state.Known)
        {
            if (known is { Traits: { IsOurs: true, CanLink: true }, IsAbsent: false })
                return true;
        }

        return false;
    }
}
