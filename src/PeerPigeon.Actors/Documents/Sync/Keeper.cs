using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>A member with <c>storage/3</c> that has a store for a bucket.</summary>
/// <param name="KeepsDefault">Whether its default bucket holds more than durable messages.</param>
internal sealed record Keeper(PeerId Id, bool KeepsDefault, bool IsServer, bool IsLeaf)
{
    public bool HasDisk { get; init; }

    public bool IsSuspected { get; init; }

    /// <summary>Null for a neighbour whose announcement has not arrived.</summary>
    public long? Incarnation { get; init; }

    public ulong Number { get; } = OwnerPrefix.Of(Id);

    public static Keeper Of(PeerId id, ImmutableArray<string> capabilities) => new(
        id, capabilities.Contains(Capabilities.Documents), capabilities.Contains(Capabilities.Server), capabilities.Contains(Capabilities.Leaf))
    {
        HasDisk = capabilities.Contains(Capabilities.Disk),
    };

    public static Keeper Of(MeshContext mesh) => Of(mesh.Self, mesh.Capabilities);

    /// <summary>Its weight in rendezvous hashing, from the finalizer of SplitMix64. The lowest weight wins.</summary>
    public ulong WeightFor(ulong key)
    {
        ulong mixed = Number ^ key;
        mixed = unchecked((mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9);
        mixed = unchecked((mixed ^ (mixed >> 27)) * 0x94D049BB133111EB);
        return mixed ^ (mixed >> 31);
    }
}
