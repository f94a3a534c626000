using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that a change that is no longer pending is stored at another member, so a peer with no pending changes can discard its disk.
/// </summary>
internal sealed class PendingTruthful(SimulatedWorld world, Findings findings, DocumentLedger ledger) : Checker(world, findings)
{
    // The other member may still be busy with earlier writes.
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(5);

    private readonly HashSet<(int Peer, ulong Version)> _pending = [];
    private readonly Queue<(SimulatedPeer Peer, DocumentEntry Entry, DateTimeOffset At)> _claims = [];

    public override void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
        // An entry of another writer is pending only if the scenario planted it.
        if (kept.Entry is not { Entry: { Kind: DocumentKind.Document, IsDeleted: false } entry } || entry.Writer != peer.Id)
            return;
        if (kept.IsPending)
            _pending.Add((peer.Index, entry.Fingerprint));
        else if (_pending.Remove((peer.Index, entry.Fingerprint)))
            _claims.Enqueue((peer, entry, Now));
    }

    public override void Sample(DateTimeOffset now)
    {
        while (_claims.TryPeek(out (SimulatedPeer Peer, DocumentEntry Entry, DateTimeOffset At) claim) && now - claim.At > WaitLimit)
        {
            _claims.Dequeue();
            if (!IsElsewhere(claim.Entry, claim.Peer) && !HasFailed(claim.At - WaitLimit))
                Report($"pending {claim.Entry.Key}", $"{claim.Peer.Id} no longer counts '{claim.Entry.Key}' as pending, but no other member has it");
        }
    }

    private bool IsElsewhere(DocumentEntry entry, SimulatedPeer peer) =>
        ledger.MayBeGone(entry)
            || World.Peers.Any(other => other != peer && other.Disk.VersionsOf(entry.Key.Stored).Any(kept => kept.Id == entry.Id));

    // The member that received it may have failed before storing it.
    private bool HasFailed(DateTimeOffset since) => World.Peers.Any(peer => peer.FailedAt >= since || peer.Disk.FailedAt >= since);
}
