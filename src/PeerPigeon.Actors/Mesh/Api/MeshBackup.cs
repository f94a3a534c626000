using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A backup that was written or restored.</summary>
/// <param name="PeerId">The peer whose state it holds.</param>
/// <param name="Time">When it was taken, on that peer's clock.</param>
public sealed record MeshBackup(PeerId PeerId, DateTimeOffset Time)
{
    /// <summary>The <see cref="MeshStatus.StorageLosses"/> of the peer at that time.</summary>
    public ImmutableArray<string> Losses { get; init; } = [];

    /// <summary>Where the file or the state that was in the way is kept; null if nothing was kept.</summary>
    public string? PreviousPath { get; init; }

    /// <summary>The peer that <see cref="PreviousPath"/> belongs to, if that is another one; otherwise null.</summary>
    public PeerId? PreviousPeerId { get; init; }
}
