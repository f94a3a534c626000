using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Durable;

/// <summary>The commands and replies of the durable actor. Each command travels in a <see cref="MeshProtocol.UseQueues"/>.</summary>
internal static class DurableProtocol
{
    /// <summary>A call about durable messages. It is answered with its result, or with <see cref="MeshProtocol.Refused"/>.</summary>
    public interface IQueueCommand : IAwaitsReply;

    /// <summary>A durable message. Outside a batch, it is for every selected member, and is answered with <see cref="EnqueuedMessage"/>.</summary>
    public sealed record Enqueue(To To, TopicPayload Payload, long Lifetime, CallOptions Options) : IQueueCommand;

    /// <summary>One or more messages, none of them for every member. Answered with an array of <see cref="EnqueuedMessage"/>.</summary>
    public sealed record EnqueueBatch(Enqueue[] Messages) : IQueueCommand
    {
        /// <summary>The limits, which bound one turn of the actor and one transaction.</summary>
        public const int MaxMessages = 1000, MaxBytes = 8 << 20;
    }

    /// <summary>Answered with <see cref="ReceiptState"/>, or refused if the message has failed.</summary>
    public sealed record GetReceipt(string MessageId) : IQueueCommand;

    /// <summary>Answered with an array of <see cref="QueuedMessage"/>.</summary>
    public sealed record ListQueue(QueueQuery Query) : IQueueCommand;

    /// <summary>Answered with <see cref="QueuedMessage"/>.</summary>
    public sealed record GetMessage(string MessageId) : IQueueCommand;

    /// <summary>Answered with <see cref="TopicPayload"/>.</summary>
    public sealed record GetContent(string MessageId) : IQueueCommand;

    /// <summary>Answered with <see cref="QueueUsage"/>.</summary>
    public sealed record GetQueueUsage : IQueueCommand;

    /// <summary>Answered with the <see cref="QueueState"/>.</summary>
    public sealed record CancelMessage(string MessageId) : IQueueCommand;

    /// <inheritdoc cref="CancelMessage" />
    public sealed record RejectMessage(string MessageId) : IQueueCommand;

    /// <summary>Retries one failed message or, without an id, those of a query. Answered with <see cref="Total"/>.</summary>
    public sealed record RetryMessages(string? MessageId, FailedQuery Query, long? Lifetime) : IQueueCommand;

    /// <summary>Deletes one failed message or, without an id, those of a query. Answered with <see cref="Total"/>.</summary>
    public sealed record PurgeMessages(string? MessageId, FailedQuery Query) : IQueueCommand;

    /// <summary>Decrypts some of the messages for a replaced machine. Answered with <see cref="Total"/>.</summary>
    public sealed record DecryptMessages(IPeerKey OldKey) : IQueueCommand;

    /// <summary>Answered with <see cref="Done"/> when all changes are on the disk.</summary>
    public sealed record CommitQueue : IQueueCommand;

    /// <summary>Asks for the id that a name is pinned to in the state directory. Answered with <see cref="PinnedId"/>.</summary>
    public sealed record GetPinnedId(string Name) : IQueueCommand;

    /// <summary>Asks for a member's public key. Answered with the result of <see cref="AddressBook.FindKey"/>.</summary>
    public sealed record GetMemberKey(string NameOrId) : IQueueCommand;

    /// <summary>Adds a public key that a server has supplied. Answered with the result of <see cref="AddressBook.Introduce"/>.</summary>
    public sealed record AddMemberKey(To Member, string Key) : IQueueCommand;

    /// <summary>Forgets members that have left for good. Answered with an array of their ids (<see cref="FormerAddressees.Forget"/>).</summary>
    public sealed record ForgetMembers(To Members) : IQueueCommand;

    /// <summary>Asks whether this peer's subscribers are confirmed. Answered with <see cref="ReceiptState"/>, or refused.</summary>
    public sealed record GetRegistration : IQueueCommand;

    /// <summary>Deletes one topic of a subscriber, or all. Answered with an array of the deleted topics.</summary>
    public sealed record DeleteSubscriber(To Subscriber, string? Topic) : IQueueCommand;

    /// <summary>Asks for the subscribers, as an event would select them now. Answered with <see cref="AudienceSnapshot"/>.</summary>
    public sealed record GetAudience : IQueueCommand;

    /// <summary>Finds an event in the log by its deduplication key. Answered with <see cref="FoundEvent"/>.</summary>
    public sealed record FindEvent(string Topic, string Key) : IQueueCommand;

    /// <param name="MessageId">Null if there is none.</param>
    public sealed record FoundEvent(string? MessageId);

    /// <summary>Adds the registrations and the expected subscribers that an outbox has kept. Answered with <see cref="Done"/>.</summary>
    public sealed record RestoreRegistry(IReadOnlyDictionary<SubscriberTopic, long> Versions, SubscriberTopic[] Expected) : IQueueCommand;

    /// <summary>Without a task, the wait is over. Otherwise ask again when the task completes.</summary>
    public sealed record ReceiptState(Task? Changed);

    /// <summary>Null unless the name has been seen with a member that has a state directory.</summary>
    public sealed record PinnedId(PeerId? Id);

    /// <summary>The number of messages that a command has changed.</summary>
    public sealed record Total(long Value);

    public sealed record Done;
}
