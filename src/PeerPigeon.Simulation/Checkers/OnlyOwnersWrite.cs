using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no member stores an entry that its writer had no right to write, and that no forged document is shown as verified.</summary>
internal sealed class OnlyOwnersWrite(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>Prefix of every forged value.</summary>
    public const string Planted = "planted";

    private readonly Dictionary<ulong, string> _forbidden = [];
    private readonly HashSet<SimulatedPeer> _forgers = [];

    /// <summary>Marks a peer as malicious. What it stores itself is not checked.</summary>
    public void Distrust(SimulatedPeer forger) => _forgers.Add(forger);

    /// <summary>Registers an entry that no honest member may store.</summary>
    /// <param name="reason">Why the entry is invalid.</param>
    public void Forbid(DocumentEntry entry, string reason) => _forbidden[entry.Fingerprint] = reason;

    public bool IsForbidden(DocumentEntry entry) => _forbidden.ContainsKey(entry.Fingerprint);

    public override void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
        if (kept.Entry is { Entry: var entry } && !_forgers.Contains(peer) && _forbidden.TryGetValue(entry.Fingerprint, out string? reason))
            Report($"kept {reason}", $"{peer.Id} stored a forged entry for '{entry.Key}': {reason}");
    }

    /// <summary>An application has read a document.</summary>
    public void Read(SimulatedPeer reader, Document document)
    {
        if (document.Verified && !_forgers.Contains(reader) && document.Value.ToString().StartsWith(Planted, StringComparison.Ordinal))
            Report($"verified {document.Name}", $"{reader.Id} read the forged document '{document.Name}' as a verified write of {document.Writer}");
    }
}
