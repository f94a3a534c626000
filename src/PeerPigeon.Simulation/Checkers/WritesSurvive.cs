using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>What an application was told is written stays, until a later version takes its place. A frozen document is never another.</summary>
internal sealed class WritesSurvive(SimulatedWorld world, Findings findings, DocumentLedger ledger) : Checker(world, findings)
{
    /// <summary>An application was told that it has written a version.</summary>
    public void Acknowledge(SimulatedPeer peer, DhtKey key, Document written) => Acknowledge(
        peer, key, written.Version,
        (kept, told) => told is null ? CameMeanwhile(kept, written) : kept.Fingerprint == told.Fingerprint || DocumentLedger.Wins(kept, told));

    /// <summary>An application was told that it has deleted a document, which was in this version or a later one.</summary>
    public void AcknowledgeDeletion(SimulatedPeer peer, DhtKey key, string before) =>
        Acknowledge(peer, key, before, static (kept, deleted) => deleted is not null && (kept.IsDeleted || kept.Life > deleted.Life));

    /// <summary>Once all are together again: every member has each document in the last version, or a later one.</summary>
    public void Check(IEnumerable<SimulatedPeer> members)
    {
        foreach (SimulatedPeer member in members)
        {
            foreach ((string key, AcknowledgedDocument document) in ledger.Documents)
            {
                if (document.Winner is { IsDeleted: false } winner && winner.Key.Network == member.Home)
                    Check(member, winner, member.Disk.Find(key));
            }
        }
    }

    // A write that loses to another member's while it waits for the disk is never on any disk.
    private static bool CameMeanwhile(DocumentEntry kept, Document written) =>
        !kept.Writer.SameBytes(written.Writer) && !written.History.Contains(new(kept.Writer, kept.Time));

    private void Acknowledge(SimulatedPeer peer, DhtKey key, string version, Func<DocumentEntry, DocumentEntry?, bool> holds)
    {
        DocumentEntry? told = ledger.Find(key, version);
        if (!ledger.Acknowledge(peer, key, out DocumentEntry? kept) || !holds(kept, told))
            Report(
                $"disk {key}",
                $"{peer.Id} acknowledges a write of '{key}' that is not on its disk: version {version}, life {told?.Life} at {told?.Time}; there is "
                + (kept is null ? "nothing" : $"one by {kept.Writer}, life {kept.Life} at {kept.Time}{(kept.IsDeleted ? ", a deletion" : "")}"));
    }

    private void Check(SimulatedPeer member, DocumentEntry winner, DocumentEntry? kept)
    {
        if (kept is null)
            Report($"lost {winner.Key}", $"{member.Id} has no '{winner.Key}', which {winner.Writer} wrote");
        else if (DocumentLedger.Wins(winner, kept))
            Report(
                $"lost {winner.Key}",
                $"{member.Id} has '{winner.Key}' of {kept.Writer} at {kept.Time}, and {winner.Writer} wrote it at {winner.Time}");
        else if (winner.Key.IsFrozen && !kept.IsDeleted && kept.Fingerprint != winner.Fingerprint)
            Report($"changed {winner.Key}", $"{member.Id} has another '{winner.Key}' than {winner.Writer} wrote, though it is frozen");
    }
}
