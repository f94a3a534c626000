using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>Refuses a step that expects a <c>pigeon</c> in a network which it never joins, as after a misspelling.</summary>
/// <remarks>A program may choose its networks itself, so it is checked only when the step runs.</remarks>
internal static class NetworkCheck
{
    public static void Run(ImmutableArray<LabPeer> peers, IEnumerable<(LabStep Step, LabFileSection Fields)> steps)
    {
        HashSet<LabPeer> running = [];
        foreach ((LabStep step, LabFileSection fields) in steps)
        {
            switch (step)
            {
                case LabStep.Start start:
                    running.UnionWith(Named(start.Names, peers));
                    break;
                case LabStep.Stop or LabStep.Kill or LabStep.Ends:
                    running.ExceptWith(Named(LabPlan.EndedBy(step), peers));
                    break;
                case LabStep.Network network:
                    RequireReachable(Pigeons(network.Of), network.Name, fields, "network");
                    break;
                case LabStep.Linked { In: { } network } linked:
                    RequireReachable(Pigeons(linked.Peers), network, fields, "in");
                    break;
                case LabStep.Linked linked:
                    RequireOneHome(Pigeons(linked.Peers), fields);
                    break;
            }
        }

        LabPeer[] Pigeons(ImmutableArray<string> names) =>
            [.. Named(names, [.. peers.Where(running.Contains)]).Where(peer => peer.Program.Command is null)];

        IEnumerable<LabPeer> Named(ImmutableArray<string> names, ImmutableArray<LabPeer> everybody) =>
            names.Contains(LabPlan.AllPeers) ? everybody : peers.Where(peer => names.Contains(peer.Name));
    }

    private static void RequireReachable(LabPeer[] peers, NetworkName network, LabFileSection fields, string field)
    {
        if (!network.IsGlobal && Array.Find(peers, peer => peer.Network != network) is { } stranger)
            throw fields.Fault(field, $"is {network}, but the network of {stranger.Name} is {stranger.Network}; correct one of them");
    }

    private static void RequireOneHome(LabPeer[] peers, LabFileSection fields)
    {
        if (peers.DistinctBy(peer => peer.Network).ToArray() is [var one, var other, ..])
        {
            throw fields.Fault(
                "linked",
                $"names {one.Name} of the network {one.Network} and {other.Name} of {other.Network}; correct one of them, or add in = global");
        }
    }
}
