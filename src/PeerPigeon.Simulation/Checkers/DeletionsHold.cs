using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that a deleted document stays deleted: the deleted version, its copies, and edits of it concurrent with the deletion.</summary>
internal sealed class DeletionsHold(SimulatedWorld world, Findings findings, DocumentLedger ledger) : Checker(world, findings)
{
    /// <summary>Checks the members' disks. Call it after all faults have healed.</summary>
    public void Check(IEnumerable<SimulatedPeer> members)
    {
        foreach (SimulatedPeer member in members)
        {
            foreach (DocumentEntry deleted in ledger.Deleted.Where(deleted => deleted.Causality is not null || deleted.Key.IsFrozen))
            {
                if (member.Disk.VersionsOf(deleted.Key.Stored).FirstOrDefault(kept => !kept.IsDeleted && Descends(kept, deleted)) is { } back)
                    Report($"back {back.Key}", $"{member.Id} still has the deleted document '{back.Key}', in a version that {back.Writer} wrote before it received the deletion");
            }
        }
    }

    // An edit that also replaced a document which the deletion had not seen has another origin, and stays.
    private static bool Descends(DocumentEntry kept, DocumentEntry deleted) => kept.Causality is { } causality
        ? causality.Origins.All(deleted.Causality!.Origins.Contains)
        : kept.Key.IsFrozen || (kept.First == deleted.First && kept.Key.IsOwned);
}
