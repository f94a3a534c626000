using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The status that a process periodically sends to the processes that it has discovered.</summary>
/// <param name="IsInHub">Whether it is in a cluster that others can join.</param>
/// <param name="First">In a cluster, the lowest member address. Otherwise its vote for the process that forms one; empty while undecided.</param>
/// <param name="Members">The number of reachable members of its cluster.</param>
internal sealed record ProcessStatus(bool IsInHub, string First, int Members) : IClusterMessage
{
    /// <summary>The status of a process in a cluster with these reachable members.</summary>
    public static ProcessStatus OfHub(IReadOnlyCollection<Address> reachable) =>
        new(IsInHub: true, reachable.Select(static member => member.ToString()).Min(StringComparer.Ordinal) ?? "", reachable.Count);

    /// <summary>Whether this cluster survives if there are two: the larger one, or on a tie the one with the lower address.</summary>
    public bool Outranks(ProcessStatus other) =>
        Members != other.Members ? Members > other.Members : string.CompareOrdinal(First, other.First) < 0;
}
