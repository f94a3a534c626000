using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that an acknowledged document write survives, as the value or as a conflict, until a write or deletion that has seen it replaces it, and
/// that a frozen document never changes.
/// </summary>
internal sealed class WritesSurvive(SimulatedWorld world, Findings findings, DocumentLedger ledger) : Checker(world, findings)
{
    /// <summary>Records an acknowledged write, and checks that it is on the writer's disk.</summary>
    public void Acknowledge(SimulatedPeer peer, DhtKey key, string version)
    {
        DocumentEntry? acknowledged = ledger.Find(key, version);
        if (acknowledged is null || !Has(peer, acknowledged))
            Report($"disk {key}", $"{peer.Id} acknowledges a write of '{key}' that is not on its disk: version {version}");
        else
            ledger.Written.Add(acknowledged);
    }

    /// <summary>Records an acknowledged deletion of a document that had this version or a later one.</summary>
    public void AcknowledgeDeletion(SimulatedPeer peer, DhtKey key, string before)
    {
        DocumentEntry? deleted = ledger.Find(key, before);
        if (deleted is null)
            return;      // it came from another member, and was deleted before it reached any disk
        if (peer.Disk.VersionsOf(key.Stored).Any(kept => kept.Id == deleted.Id))
            Report($"disk {key}", $"{peer.Id} acknowledges a deletion of '{key}' that is not on its disk: version {before} is still there");
        ledger.Deleted.Add(deleted);
    }

    /// <summary>Checks the members' disks. Call it after all faults have healed. Only some hold a private document.</summary>
    public void Check(IReadOnlyCollection<SimulatedPeer> members)
    {
        foreach (SimulatedPeer member in members)
        {
            foreach (DocumentEntry written in ledger.Written.Where(written => written.Key.Network == member.Home && !Has(member, written)
                && (!written.IsPrivate || written.Writer == member.Id || !members.Any(other => Has(other, written)))))
                Report(
                    $"lost {written.Key}",
                    written.Key.IsFrozen && member.Disk.VersionsOf(written.Key.Stored).Count > 0
                        ? $"{member.Id} has a version of the frozen document '{written.Key}' that differs from the one that {written.Writer} wrote"
                        : $"{member.Id} lacks the version of '{written.Key}' that {written.Writer} wrote at {written.Time}, although no write or deletion replaced it");
        }
    }

    private bool Has(SimulatedPeer peer, DocumentEntry version) =>
        ledger.MayBeGone(version) || peer.Disk.VersionsOf(version.Key.Stored).Any(kept => kept.Id == version.Id);
}
