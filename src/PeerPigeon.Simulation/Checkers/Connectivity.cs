using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Connectivity checks for a world without faults: the peers of one network at one hub must form a single connected component.</summary>
internal static class Connectivity
{
    /// <summary>Groups the peers that have a hub session by hub and active network.</summary>
    public static IEnumerable<Participant[]> Groups(SimulatedWorld world) =>
        world.Everybody
            .Where(peer => peer.IsUp && peer.AnnouncedSince is not null)
            .GroupBy(peer => (peer.Hub, peer.Active))
            .Select(group => group.ToArray());

    /// <summary>The members of a group that are reachable from the given member over links within the group.</summary>
    public static HashSet<Participant> ReachedFrom(Participant one, IReadOnlyCollection<Participant> group)
    {
        NetworkName network = one.Active;
        HashSet<Participant> all = [.. group], reached = [one];
        Queue<Participant> next = new([one]);
        while (next.TryDequeue(out Participant? peer))
        {
            foreach (TappedLink link in peer.Links)
            {
                if (link.Network == network && all.Contains(link.RemotePeer) && reached.Add(link.RemotePeer))
                    next.Enqueue(link.RemotePeer);
            }
        }

        return reached;
    }

    /// <summary>The native peers of a group that are not reachable from its first native peer.</summary>
    public static Participant[] Unreachable(Participant[] group)
    {
        SimulatedPeer[] native = [.. group.OfType<SimulatedPeer>()];
        return native is [var first, ..] ? [.. native.Except(ReachedFrom(first, group))] : [];
    }

    /// <summary>Checks that every native peer has a link if it could link to another native peer.</summary>
    /// <remarks>A legacy peer does not retry an unanswered peer for five minutes, so it may stay isolated whatever native peers do.</remarks>
    public static void CheckNobodyIsolated(SimulatedWorld world, Findings findings)
    {
        foreach (Participant[] group in Groups(world))
        {
            foreach (SimulatedPeer peer in group.OfType<SimulatedPeer>())
            {
                if (!peer.HasLink(peer.Active) && group.Any(other => other is SimulatedPeer && other != peer && world.CanLink(peer, other)))
                    findings.Add("NobodyIsolated", peer.IdText, $"{peer.Id} has no link in '{peer.Active}', which has {group.Length - 1} other members");
            }
        }
    }

    /// <summary>Checks that all native peers of each group reach each other over links.</summary>
    public static void CheckOneComponent(SimulatedWorld world, Findings findings)
    {
        foreach (Participant[] group in Groups(world))
        {
            if (Unreachable(group) is not [_, ..] missed)
                continue;
            SimulatedPeer first = group.OfType<SimulatedPeer>().First();
            findings.Add(
                "OneComponent",
                first.Active.Value,
                $"{missed.Length} of the {group.Length} peers in '{first.Active}' at {first.Hub.Address}, {missed[0].Id} among them, are not reachable from {first.Id}");
        }
    }
}
