using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>What a process says of itself, again and again, to those that it finds.</summary>
/// <param name="IsInHub">Whether it has a hub that others can join.</param>
/// <param name="First">Of its hub the lowest address; without a hub the process that is to begin one, or nothing while it is not sure.</param>
/// <param name="Members">How many processes its hub has that it can reach.</param>
internal sealed record Presence(bool IsInHub, string First, int Members) : IClusterMessage
{
    /// <summary>The presence of a process in a hub with these reachable members.</summary>
    public static Presence OfHub(IReadOnlyCollection<Address> reachable) =>
        new(IsInHub: true, reachable.Select(static member => member.ToString()).Min(StringComparer.Ordinal) ?? "", reachable.Count);

    /// <summary>Whether the hub of this process goes on if it turns out that there are two.</summary>
    public bool Outranks(Presence other) =>
        Members != other.Members ? Members > other.Members : string.CompareOrdinal(First, other.First) < 0;
}
