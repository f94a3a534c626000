using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>The messages between <see cref="QueueStore"/> on the durable actor and <see cref="QueueDocuments"/> on the storage actor.</summary>
internal static class QueueDocumentProtocol
{
    public interface IOperation;

    /// <summary>To the durable actor.</summary>
    public interface IEvent : IDeadLetterSuppression;

    /// <summary>Answered with a <see cref="Snapshot"/> of each message from or to this peer, in the order of their ids.</summary>
    public sealed record ListAll : IOperation;

    /// <summary>Answered with a <see cref="Snapshot"/>.</summary>
    public sealed record Inspect(QueueKey Key, bool WithContent) : IOperation;

    /// <summary>Answered once the document is on the disk.</summary>
    public sealed record Put(QueueKey Key, RawJson Value, Grants? Readers) : IOperation;

    /// <summary>Answered once the deletion is on the disk.</summary>
    public sealed record Erase(QueueKey Key) : IOperation;

    /// <summary>Fetches missing documents from a member. Answered at once.</summary>
    public sealed record Compare(PeerId Member) : IOperation;

    /// <summary>Answered with the public key that has signed a stored document, or with null.</summary>
    public sealed record FindWriter(PeerId Writer) : IOperation;

    /// <summary>Answered behind all earlier reads.</summary>
    public sealed record AwaitReads : IOperation;

    /// <summary>The result of a request, or <see cref="MeshProtocol.Refused"/>.</summary>
    public sealed record Answered(Request Request, object? Answer) : IEvent;

    /// <summary>A message from or to this peer, or its receipt, has a new version or is gone.</summary>
    public sealed record KeyChanged(NetworkName Network, QueueKey Key) : IEvent;

    public sealed record MemberClock(NetworkName Network, PeerId Member, long Time) : IEvent;

    public sealed record MemberCompared(NetworkName Network, PeerId Member) : IEvent;

    /// <summary>What the documents have of one message.</summary>
    public sealed record Snapshot(QueueKey Key)
    {
        /// <summary>Whether the message is stored with its content.</summary>
        public bool HasContent { get; init; }

        /// <summary>The outcome in the marker that has replaced a failed message; null if there is none.</summary>
        public string? Failure { get; init; }

        public bool IsStored => HasContent || Failure is not null;

        public bool IsArriving { get; init; }

        /// <summary>Whether the sender has deleted the message. The store remembers that for good, at almost no cost.</summary>
        public bool IsDeleted { get; init; }

        public bool HasReceipt { get; init; }

        /// <summary>The outcome that a receipt or the deletion reports; null if there is neither.</summary>
        public string? Receipt { get; init; }

        /// <summary>Whether entries of other members may have been refused for lack of room.</summary>
        public bool IsStoreFull { get; init; }

        /// <summary>Null unless it was requested, and is readable.</summary>
        public Content? Content { get; init; }
    }

    /// <summary>A decrypted message.</summary>
    /// <param name="OtherKey">The public key of its sender or, for an own message, of its addressee.</param>
    /// <param name="Predecessors">The messages that it must follow.</param>
    public sealed record Content(DurableEnvelope Envelope, string OtherKey, ImmutableArray<Snapshot> Predecessors);

    /// <summary>To the storage actor, which answers it also if it fails, or has another home network.</summary>
    public sealed class Request(NetworkName network, IOperation operation, IActorRef replyTo) : IHasPromise, IDeadLetterSuppression
    {
        public NetworkName Network => network;

        public IOperation Operation => operation;

        public void Reply(object? answer) => replyTo.Tell(new Answered(this, answer), ActorRefs.NoSender);

        public void Fail(MeshException error) => Reply(new MeshProtocol.Refused(error.Code, error.Message));
    }
}
