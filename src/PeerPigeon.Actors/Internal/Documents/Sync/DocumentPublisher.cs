using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Floods local writes to all members, batching those that are made close together.</summary>
/// <param name="bucket">The bucket. Only the default one is flooded.</param>
/// <param name="networks">Forwards to the network's router.</param>
/// <param name="clock">The clock.</param>
/// <param name="onPublished">Called after each flood, since a member may have missed it.</param>
internal sealed class DocumentPublisher(Bucket bucket, IActorRef networks, IActorClock clock, Action onPublished)
{
    private readonly List<DocumentEntry> _unpublished = [];

    /// <summary>Queues an entry for the next flood.</summary>
    public void Add(DocumentEntry entry)
    {
        if (_unpublished.Count == 0)
            clock.Next(Flush);
        _unpublished.Add(entry);
    }

    private void Flush()
    {
        foreach (IGrouping<bool, DocumentEntry> kinds in _unpublished.Where(_ => bucket.IsDefault).GroupBy(entry => entry.Kind > DocumentKind.Part).OrderBy(kinds => kinds.Key))
        {
            foreach (ImmutableArray<RawJson> entries in DocumentBatches.Of(kinds))
            {
                DocumentMessage message =
                    new(DocumentStep.Entries, [], [], kinds.Key ? [] : entries) { IsCausal = true, More = kinds.Key ? entries : [] };
                networks.Tell(
                    new NetworkProtocol.ToRouter(bucket.Home, new NetworkRouterProtocol.Flood(Subtypes.Document, message.Encode())), ActorRefs.NoSender);
            }
        }

        _unpublished.Clear();
        onPublished();
    }
}
