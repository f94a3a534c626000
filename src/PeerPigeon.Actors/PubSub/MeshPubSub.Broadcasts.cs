using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.PubSub;

namespace PeerPigeon.Actors;

// Unlike topics, these messages reach PeerPigeon 1.1.3 peers, and follow a fallback.
public sealed partial class MeshPubSub
{
    /// <summary>
    /// Prefer <see cref="Publish"/>, unless you need browser peers. Sends a text to all peers of the active network. The reply is a
    /// <see cref="SentMessage"/>.
    /// </summary>
    /// <remarks>The reply is delayed while the links are behind, so wait for it to get backpressure.</remarks>
    public sealed record Broadcast(string Content, SendOptions? Options = null) : IMediatorCall
    {
        async Task<object?> IMediatorCall.RunAsync(IPeerPigeonMesh mesh) => await mesh.SendMessageAsync(Content, Options);
    }

    /// <summary>
    /// Prefer <see cref="Request{TReply}"/>, unless you need browser peers. Sends a value as JSON to one peer, selected by id or name. The reply is a
    /// <see cref="SentDirectMessage"/>.
    /// </summary>
    public sealed record SendDirect(To To, object? Message, SendOptions? Options = null) : IMediatorCall
    {
        async Task<object?> IMediatorCall.RunAsync(IPeerPigeonMesh mesh) => await mesh.SendDirectMessageAsync(To, Message, Options);
    }

    /// <summary>
    /// Prefer <see cref="Subscribe{T}"/>, unless you need browser peers. Sends broadcasts and direct messages to a local actor as
    /// <see cref="MeshMessage"/>, until it stops. The reply is <see cref="SubscribeToMessagesAck"/>.
    /// </summary>
    /// <remarks>Delivery pauses while the actor's mailbox holds 1,000 messages, which applies backpressure to the links.</remarks>
    public sealed record SubscribeToMessages(IActorRef Subscriber) : IRegistration
    {
        Registration IRegistration.Key => new(Subscriber, Topic: null, RegistrationKind.Messages);

        // The mailbox is the buffer, so the feed needs none.
        Task IRegistration.RunAsync(IPeerPigeonMesh mesh, SubscriberMailbox mailbox, CancellationToken stop) =>
            mailbox.ForwardAsync(((PeerPigeonMesh)mesh).ReadAsync(capacity: 1, endsEarly: false, stop), _ => null, stop);
    }

    /// <summary>Ends <see cref="SubscribeToMessages"/>. The reply is an <see cref="UnsubscribeAck"/> without a topic.</summary>
    public sealed record UnsubscribeFromMessages(IActorRef Subscriber) : INoSerializationVerificationNeeded;

    /// <summary>The actor receives all broadcasts and direct messages that arrive from now on.</summary>
    public sealed record SubscribeToMessagesAck(IActorRef Subscriber) : IDeadLetterSuppression;
}
