using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A neighbour that is a candidate next hop for a routed frame.</summary>
/// <param name="Peer">The neighbour's id.</param>
/// <param name="IsOurs">Whether it is a native peer, which acknowledges routed frames. A legacy peer does not.</param>
internal readonly record struct WayNeighbour(PeerId Peer, bool IsOurs);

/// <summary>Selects the next hops for a routed frame, in the order in which to try them.</summary>
internal static class Ways
{
    /// <summary>
    /// The next hops for a forwarded frame: the addressee if it is a neighbour; otherwise the learned routes, then the one neighbour nearest to the
    /// addressee by XOR distance, native if possible. Peers on the frame's path are excluded.
    /// </summary>
    /// <param name="target">The addressee.</param>
    /// <param name="learned">The neighbours with a learned route to the addressee, best first.</param>
    /// <param name="isOurs">Whether the addressee is known to be a native peer; legacy neighbours then come last.</param>
    /// <param name="neighbours">All candidate neighbours.</param>
    /// <param name="path">The peers that the frame has passed.</param>
    /// <param name="from">The previous hop.</param>
    public static ImmutableArray<PeerId> On(
        PeerId target, ImmutableArray<PeerId> learned, bool isOurs, IReadOnlyList<WayNeighbour> neighbours, ImmutableArray<PeerId> path, PeerId from)
    {
        WayNeighbour[] open = [.. neighbours.Where(neighbour => neighbour.Peer != from && !path.Contains(neighbour.Peer))];
        if (Addressee(target, open) is { } there)
            return [there];
        PeerId[] known = Known(learned, open);
        PeerId[] nearest = [.. ByDistance(target, open).Where(peer => !known.Contains(peer)).Take(1)];
        return isOurs ? [.. NativeFirst([.. known, .. nearest], open)] : [.. known, .. nearest];
    }

    /// <summary>The next hops for our own frame: as for a forwarded one, then all other neighbours, native before legacy.</summary>
    /// <param name="target">The addressee.</param>
    /// <param name="learned">The neighbours with a learned route to the addressee, best first.</param>
    /// <param name="isOurs">Whether the addressee is known to be a native peer; legacy neighbours then come last.</param>
    /// <param name="neighbours">All candidate neighbours.</param>
    /// <param name="way">The index of the next hop to start with; it wraps around.</param>
    public static ImmutableArray<PeerId> Out(
        PeerId target, ImmutableArray<PeerId> learned, bool isOurs, IReadOnlyList<WayNeighbour> neighbours, int way)
    {
        PeerId? there = Addressee(target, neighbours);
        // A legacy addressee that is a neighbour gets the frame directly, and by no other route.
        if (there is { } legacy && !neighbours.First(neighbour => neighbour.Peer == legacy).IsOurs)
            return [legacy];
        PeerId[] known = [.. Known(learned, neighbours).Where(hop => hop != there)];
        PeerId[] all = [.. there is { } direct ? [direct] : Array.Empty<PeerId>(), .. known];
        all = [.. all, .. ByDistance(target, neighbours).Where(peer => !all.Contains(peer))];
        if (isOurs)
            all = NativeFirst(all, neighbours);
        return all.Length == 0 ? [] : [.. all.Skip(way % all.Length), .. all.Take(way % all.Length)];
    }

    // Native neighbours come first for any addressee, because a legacy peer may lose frames addressed to others.
    private static PeerId[] Known(ImmutableArray<PeerId> learned, IReadOnlyList<WayNeighbour> neighbours) =>
        NativeFirst([.. learned.Where(hop => neighbours.Any(neighbour => neighbour.Peer == hop))], neighbours);

    // A legacy neighbour reports no failures, so the search for a route ends with it.
    private static PeerId[] NativeFirst(PeerId[] hops, IReadOnlyList<WayNeighbour> neighbours) =>
        [.. hops.OrderByDescending(hop => neighbours.First(neighbour => neighbour.Peer == hop).IsOurs)];

    // 1.1.3 compares addressees without regard to case.
    private static PeerId? Addressee(PeerId target, IReadOnlyList<WayNeighbour> neighbours)
    {
        foreach (WayNeighbour neighbour in neighbours)
        {
            if (neighbour.Peer.SameBytes(target))
                return neighbour.Peer;
        }

        return null;
    }

    private static IEnumerable<PeerId> ByDistance(PeerId target, IEnumerable<WayNeighbour> neighbours) => neighbours
        .OrderByDescending(neighbour => neighbour.IsOurs)
        .ThenBy(neighbour => neighbour.Peer, Comparer<PeerId>.Create((left, right) => PeerId.CompareDistance(target, left, right)))
        .Select(neighbour => neighbour.Peer);
}
