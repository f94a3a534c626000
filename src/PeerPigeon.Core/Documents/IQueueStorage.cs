using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The rows of durable messages in a document storage. A row has a small head that is loaded at startup, and may have a body.</summary>
internal interface IQueueStorage
{
    IQueueArchive Archive { get; }

    /// <summary>The networks that have rows; empty if the storage cannot list them.</summary>
    ValueTask<IReadOnlyList<NetworkName>> ListQueuesAsync() => new([]);

    /// <summary>The rows of a network without their bodies, or the first page of them. The head of a damaged row is empty.</summary>
    ValueTask<IReadOnlyList<QueueRow>> LoadQueueAsync(NetworkName network);

    /// <summary>The page that follows a row number; empty at the end. Pages keep a large backlog from being in memory all at once.</summary>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    IReadOnlyList<QueueRow> ReadQueuePage(NetworkName network, long after) => [];

    /// <summary>Reads a head, and waits for a commit that is under way.</summary>
    /// <inheritdoc cref="ReadQueueBody" />
    byte[]? ReadQueueHead(NetworkName network, long number);

    /// <summary>Reads a body, and waits for a commit that is under way.</summary>
    /// <returns>Null if it is missing or damaged.</returns>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    byte[]? ReadQueueBody(NetworkName network, long number);

    /// <inheritdoc cref="IDocumentStorage.WriteAsync" />
    /// <param name="mayUseReserve">Whether the changes serve to drain the queues, so that a full disk accepts them like deletions.</param>
    /// <param name="blocks">The changes to the <see cref="Archive"/>, which share the transaction.</param>
    ValueTask<string?> WriteQueueAsync(
        NetworkName network, IReadOnlyList<QueueRow> changes, bool mayUseReserve, IReadOnlyList<ArchiveBlock>? blocks = null);
}

/// <summary>A row of an <see cref="IQueueStorage"/>, or a change to it.</summary>
/// <param name="Number">Identifies it in its network.</param>
/// <param name="Head">Null to delete the head.</param>
/// <param name="Body">Null to keep the body, and empty to delete it.</param>
internal sealed record QueueRow(long Number, byte[]? Head, byte[]? Body = null);
