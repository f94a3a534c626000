using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>A member of a <see cref="DeviceFleet"/>: a peer, and the operations that have reached it.</summary>
internal sealed class Device(SimulatedPeer peer)
{
    public SimulatedPeer Peer => peer;

    public int Index => peer.Index;

    public IMeshStorage Storage => peer.Mesh.Storage;

    public ImmutableHashSet<Operation> Known { get; set; } = [];

    /// <summary>The buckets that it keeps.</summary>
    public ImmutableArray<string> Buckets { get; init; } = [Item.DefaultBucket];

    public (Action Restore, ImmutableHashSet<Operation> Known)? Backup { get; set; }

    /// <summary>The last run in which its clock was wrong. A hybrid logical clock does not go back until the next start.</summary>
    public int UntimelyRun { get; set; }

    public bool Keeps(Item item) => Keeps(item.Bucket);

    public bool Keeps(string bucket) => Buckets.Contains(bucket, StringComparer.Ordinal);

    public IMeshStorage StorageOf(Item item) => Storage.Bucket(item.Bucket);

    /// <summary>The replicated entries that it stores of a bucket. Notes are left out, because some of them are local.</summary>
    public IEnumerable<DocumentEntry> EntriesOf(string bucket) => peer.StoredEntries.Select(row => row.Entry!.Entry)
        .Where(entry => entry.Kind != DocumentKind.Note && (entry.Key.Network == peer.Home) == (bucket == Item.DefaultBucket));

    public override string ToString() => Index.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
