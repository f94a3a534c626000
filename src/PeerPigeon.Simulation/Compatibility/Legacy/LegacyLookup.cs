using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>A DHT lookup of a simulated legacy peer, with the responses received so far.</summary>
/// <param name="asked">The queried neighbours, nearest to the key first.</param>
internal sealed class LegacyLookup(IReadOnlyList<PeerId> asked)
{
    /// <summary>The responses that contained a record.</summary>
    public Dictionary<PeerId, DhtRecord> Answers { get; } = [];

    /// <summary>The record that the application gets; null if no neighbour has it.</summary>
    public DhtRecord? Found => asked.Select(peer => Answers.GetValueOrDefault(peer)).FirstOrDefault(record => record is not null);
}
