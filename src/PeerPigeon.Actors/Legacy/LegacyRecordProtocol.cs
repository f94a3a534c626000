using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>The messages between the DHT and the receiver of documents, because legacy peers store their documents as records.</summary>
internal static class LegacyRecordProtocol
{
    /// <summary>A legacy peer stored a record, which may be a document.</summary>
    public sealed record LegacyStored(DhtRecord Record) : IDeadLetterSuppression;

    /// <summary>A link to a legacy peer opened.</summary>
    public sealed record LegacyLinked(NetworkName Network) : IDeadLetterSuppression;

    /// <summary>Looks up the document that a legacy neighbour's query may refer to; answered with <see cref="FoundForLegacyPeer"/>.</summary>
    public sealed record FindForLegacyPeer(DhtMessage.Query Query, PeerId From, IActorRef Link) : IDeadLetterSuppression;

    /// <summary>The document in the form of a record; null if there is none.</summary>
    public sealed record FoundForLegacyPeer(FindForLegacyPeer Request, DhtRecord? Document) : IDeadLetterSuppression;
}
