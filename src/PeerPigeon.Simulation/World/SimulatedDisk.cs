using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Simulation;

/// <summary>The disk of a simulated peer, which checkers observe and scenarios manipulate.</summary>
internal sealed class SimulatedDisk(SimulatedPeer peer) : VirtualDisk(() => peer.World.Now, (delay, action) => peer.Disk.Schedule(delay, action))
{
    /// <summary>With a latency, an operation has two steps: it has begun, and it has taken effect but is not yet acknowledged.</summary>
    public int Steps { get; private set; }

    /// <summary>The stored entries of the home network.</summary>
    public IReadOnlyList<StoredEntry> Entries => Read(peer.Home);

    public bool HasSameEntries(SimulatedDisk other, IReadOnlySet<string> except)
    {
        return IdsOf(this).ToHashSet().SetEquals(IdsOf(other));

        IEnumerable<ulong> IdsOf(SimulatedDisk disk) =>
            disk.Entries.Select(row => row.Entry!.Entry).Where(entry => !except.Contains(entry.Key.Name)).Select(entry => entry.Id);
    }

    /// <summary>Replaces or removes a document directly on the disk, bypassing the peer.</summary>
    /// <param name="key">The stored key of the document.</param>
    /// <param name="entry">The new entry; null removes the document.</param>
    /// <param name="isPending">Whether no other member is known to have it.</param>
    public void Plant(string key, ProvenEntry? entry, bool isPending = true) => Write(
        peer.Home,
        [
            .. VersionsOf(key).Select(version => new StoredEntry(version.Slot, Entry: null, IsPending: false)),
            .. entry is null ? [] : (StoredEntry[])[new(entry.Entry.Slot, entry, isPending)],
        ]);

    protected override void OnWriting(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        foreach (StoredEntry change in changes)
            peer.World.Observers.DocumentStored(peer, network, change);
    }

    private void Schedule(TimeSpan delay, Action action)
    {
        Steps++;
        peer.World.After(delay, action);
    }
}
