using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>No member keeps what its writer had no right to write, and nobody is shown as the proven writer of what another wrote.</summary>
internal sealed class OnlyOwnersWrite(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>How every value begins that a liar offers.</summary>
    public const string Planted = "planted";

    private readonly Dictionary<ulong, string> _forbidden = [];
    private readonly HashSet<SimulatedPeer> _liars = [];

    /// <summary>Who lies: what it keeps itself is its own matter.</summary>
    public void Distrust(SimulatedPeer liar) => _liars.Add(liar);

    /// <summary>Nobody may write this.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="lie">What is wrong with it.</param>
    public void Forbid(DocumentEntry entry, string lie) => _forbidden[entry.Fingerprint] = lie;

    public bool IsForbidden(DocumentEntry entry) => _forbidden.ContainsKey(entry.Fingerprint);

    public override void DocumentKept(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
        if (kept.Entry is { Entry: var entry } && !_liars.Contains(peer) && _forbidden.TryGetValue(entry.Fingerprint, out string? lie))
            Report($"kept {lie}", $"{peer.Id} keeps '{entry.Key}' from a liar: {lie}");
    }

    /// <summary>An application has read a document.</summary>
    public void Read(SimulatedPeer reader, Document document)
    {
        if (document.Verified && !_liars.Contains(reader) && document.Value.ToString().StartsWith(Planted, StringComparison.Ordinal))
            Report($"verified {document.Name}", $"{reader.Id} is told that {document.Writer} wrote '{document.Name}', which a liar wrote");
    }
}
