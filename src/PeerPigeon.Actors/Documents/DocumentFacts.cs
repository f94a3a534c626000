using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>A snapshot of the state of the storage actor that affects durable messages.</summary>
/// <param name="Network">The home network that it describes.</param>
/// <param name="IsLoaded">Whether the documents have been loaded. Until then, <paramref name="Blocked"/> is incomplete.</param>
/// <param name="AwaitsKeys">See <see cref="StorageMemory.AwaitsKeys"/>.</param>
/// <param name="Blocked">The owners that the application has blocked.</param>
/// <param name="QueueChanges">Counts the changes of the documents with a <see cref="QueueKey"/> from or to this peer.</param>
internal sealed record DocumentFacts(NetworkName Network, bool IsLoaded, bool AwaitsKeys, ImmutableArray<PeerId> Blocked, long QueueChanges)
{
    /// <summary>To the durable actor: <see cref="DocumentsSnapshot.Facts"/> has changed.</summary>
    /// <param name="Answer">The reply to the call that has caused the change, if any. The sender gets it once the change applies.</param>
    public sealed record Changed(object? Answer = null) : IAwaitsReply, IDeadLetterSuppression
    {
        public bool IsCall => Answer is not null;
    }
}
