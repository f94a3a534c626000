using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The open stores in the state directory of a running peer. Disposing them waits for the writes in progress.</summary>
internal interface IStateStores : IAsyncDisposable
{
    IRecordStorage Records { get; }

    IDocumentStorage Documents { get; }

    LanMemory Lan { get; }

    MemberTable Members { get; }

    /// <summary>Why the last write of records or documents has failed; null if both have succeeded.</summary>
    Diagnosis? Fault { get; }

    /// <summary>A warning that the document file or its disk is nearly full; null if neither is.</summary>
    Diagnosis? Shortage { get; }

    /// <inheritdoc cref="MeshStatus.StorageLosses" />
    ImmutableArray<string> Losses { get; }

    /// <returns>The losses that were cleared.</returns>
    ImmutableArray<string> ClearLosses();

    Task<MeshBackup> BackUpAsync(PeerId self, Stream destination, CancellationToken stop);
}
