using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What the actor of the documents was told, and cannot find out by itself. It outlives a fault.</summary>
internal sealed class StorageMemory
{
    /// <summary>The latest snapshot of the home network.</summary>
    public LinkTable Links { get; set; } = LinkTable.Empty;

    /// <summary>Members of home that have its documents, as far as they are known.</summary>
    public ImmutableArray<PeerId> Members { get; set; } = [];
}
