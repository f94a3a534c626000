using System.Collections.Immutable;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>A member of a <see cref="DeviceFleet"/>: a peer, and the operations that have reached it.</summary>
internal sealed class Device(SimulatedPeer peer)
{
    public SimulatedPeer Peer => peer;

    public int Index => peer.Index;

    public IMeshStorage Storage => peer.Mesh.Storage;

    public ImmutableHashSet<Operation> Known { get; set; } = [];

    /// <summary>The buckets that it keeps.</summary>
    public ImmutableArray<string> Buckets { get; init; } = ["default"];

    public (Action Restore, ImmutableHashSet<Operation> Known)? Backup { get; set; }

    /// <summary>The last run in which its clock was wrong. A hybrid logical clock does not go back until the next start.</summary>
    public int UntimelyRun { get; set; }

    public bool Keeps(Item item) => Buckets.Contains(item.Bucket, StringComparer.Ordinal);

    public IMeshStorage StorageOf(Item item) => Storage;

    public override string ToString() => Index.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
