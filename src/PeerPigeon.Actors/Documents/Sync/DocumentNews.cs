using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Floods local writes to all members, batching those that are made close together.</summary>
/// <param name="network">The network.</param>
/// <param name="networks">Forwards to the network's router.</param>
/// <param name="clock">The clock.</param>
/// <param name="onTold">Called after each flood, since a member may have missed it.</param>
internal sealed class DocumentNews(NetworkName network, IActorRef networks, IActorClock clock, Action onTold)
{
    private readonly List<DocumentEntry> _untold = [];

    /// <summary>Queues an entry for the next flood.</summary>
    public void Add(DocumentEntry entry)
    {
        if (_untold.Count == 0)
            clock.Next(TellAll);
        _untold.Add(entry);
    }

    private void TellAll()
    {
        foreach (IGrouping<bool, DocumentEntry> kinds in _untold.GroupBy(entry => entry.Kind > DocumentKind.Part).OrderBy(kinds => kinds.Key))
        {
            foreach (ImmutableArray<RawJson> entries in DocumentBatches.Of(kinds))
            {
                DocumentMessage message =
                    new(DocumentStep.Entries, [], [], kinds.Key ? [] : entries) { IsCausal = true, More = kinds.Key ? entries : [] };
                networks.Tell(
                    new NetworkProtocol.ToRouter(network, new NetworkRouterProtocol.Flood(Subtypes.Document, message.Encode())), ActorRefs.NoSender);
            }
        }

        _untold.Clear();
        onTold();
    }
}
