using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The simulated document storage of a peer. Like a state directory, it survives crashes of the peer.</summary>
/// <remarks>A crash loses unfinished writes. It can also happen after a write is stored but before it is acknowledged.</remarks>
internal sealed class SimulatedDisk(SimulatedPeer peer)
{
    private Dictionary<(NetworkName Network, ulong Number), StoredEntry> _written = [];
    private int _run;

    /// <summary>How long reading and writing take; zero: no time.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Whether there is no room, so that all writes but deletions fail.</summary>
    public bool IsFull { get; set; }

    /// <summary>When a write last may have been lost, through a crash or a full disk.</summary>
    public DateTimeOffset? FailedAt { get; private set; }

    /// <summary>The stored entries of the home network.</summary>
    public IReadOnlyList<StoredEntry> Entries => Read(peer.Home);

    /// <summary>The versions of a document of the home network that are written, a tombstone included.</summary>
    /// <param name="key">Its stored key.</param>
    public IReadOnlyList<DocumentEntry> VersionsOf(string key) =>
        [.. _written.Values.Select(row => row.Entry!.Entry).Where(entry => entry.Kind == DocumentKind.Document && entry.Key.Stored == key)];

    /// <summary>Takes a backup of the stored entries.</summary>
    /// <returns>An action that replaces the disk's contents with the backup.</returns>
    public Action BackUp()
    {
        Dictionary<(NetworkName, ulong), StoredEntry> copy = new(_written);
        return () => _written = new(copy);
    }

    /// <summary>Opens the disk for a new run of the peer.</summary>
    public IDocumentStorage Open() => new Session(this, peer.World, ++_run);

    /// <summary>Records a crash: the current run's reads and writes never complete.</summary>
    public void Crash()
    {
        _run++;
        FailedAt = peer.World.Now;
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

    /// <summary>Erases the disk.</summary>
    public void Clear() => _written.Clear();

    private void Show(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        foreach (StoredEntry change in changes)
            peer.World.Observers.DocumentStored(peer, network, change);
    }

    private IReadOnlyList<StoredEntry> Read(NetworkName network) =>
        [.. _written.Where(entry => entry.Key.Network == network).Select(entry => entry.Value)];

    private string? Write(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        if (IsFull && !changes.All(change => change.IsDeletion))
        {
            FailedAt = peer.World.Now;
            return "no space left on the disk";
        }

        foreach (StoredEntry change in changes)
        {
            if (change.Entry is null)
                _written.Remove((network, DocumentStore.NumberOf(change.Slot)));
            else
                _written[(network, DocumentStore.NumberOf(change.Slot))] = change;
        }

        return null;
    }

    private sealed class Session(SimulatedDisk disk, SimulatedWorld world, int run) : IIndexedDocumentStorage
    {
        public ValueTask<IReadOnlyList<IndexedRow>> LoadIndexAsync(NetworkName network) => Do<IReadOnlyList<IndexedRow>>(() =>
            [.. disk._written.Where(row => row.Key.Network == network)
                .Select(row => new IndexedRow(row.Key.Number, row.Value.Index, row.Value.IsPending))]);

        public StoredEntry? Read(NetworkName network, ulong number) => disk._written.GetValueOrDefault((network, number));

        public ValueTask<IReadOnlyList<ulong>> FindDamagedAsync(NetworkName network) => new([]);

        public ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network) => Do(() => disk.Read(network));

        public ValueTask<string?> WriteAsync(NetworkName network, IReadOnlyList<StoredEntry> changes)
        {
            if (disk._run == run)
                disk.Show(network, changes);
            return Do(() => disk.Write(network, changes));
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private ValueTask<T> Do<T>(Func<T> action)
        {
            TaskCompletionSource<T> done = new();
            InTime(() =>
            {
                T result = action();
                InTime(() => done.SetResult(result));
            });
            return new(done.Task);
        }

        private void InTime(Action action)
        {
            if (disk.Latency == TimeSpan.Zero)
                RunUnlessCrashed(action);
            else
                world.After(disk.Latency / 2, () => RunUnlessCrashed(action));
        }

        private void RunUnlessCrashed(Action action)
        {
            if (disk._run == run)
                action();
        }
    }
}
