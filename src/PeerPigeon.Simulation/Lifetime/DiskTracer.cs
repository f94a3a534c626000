using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Adds every change of a disk to the trace, so that a violation can be followed back to the entry that caused it.</summary>
internal sealed class DiskTracer : WorldObserver
{
    private const int ShownBytes = 60;

    public override void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
        string row = $"{kept.Slot.Kind} {kept.Slot.Key} {kept.Slot.Item}";
        if (kept.Entry?.Entry is { } entry)
            row += $" = {(entry.IsDeleted ? "tombstone" : entry.Value.Utf8.Length > ShownBytes ? "…" : entry.Value)} time {entry.Time} "
                + $"life {entry.Life} first {entry.First.Time} {entry.Causality?.SignedText()}";
        peer.World.Trace.Add(peer.World.Now, kept.Entry is null ? "erased" : "stored", peer.IdText, ("device", peer.Index), ("row", row));
    }
}
