using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.PubSub;

namespace PeerPigeon.Actors;

public sealed partial class MeshPubSub
{
    /// <summary>
    /// Sends the messages of a topic to a local actor as <see cref="TopicMessage{T}"/>, until it stops. The reply is <see cref="SubscribeAck"/>.
    /// </summary>
    /// <remarks>A topic carries one type. A second type for the same actor and topic fails with <see cref="MeshErrors.Conflict"/>.</remarks>
    public sealed record Subscribe<T>(string Topic, IActorRef Subscriber, ReceiveOptions? Options = null) : IRegistration
    {
        Registration IRegistration.Key => new(Subscriber, Topic, RegistrationKind.Subscription);

        Task IRegistration.RunAsync(IPeerPigeonMesh mesh, SubscriberMailbox mailbox, CancellationToken stop) =>
            mailbox.ForwardAsync(
                mesh.SubscribeAsync<T>(Topic, Options ?? ReceiveOptions.Default, stop), message => message.Handle.Delivery, stop);
    }

    /// <summary>
    /// Sends the requests and durable messages of a topic to a local actor as <see cref="TopicMessage{T}"/>, until it stops. The actor replies to
    /// <c>Sender</c> with a value or a <c>Status.Failure</c>. The reply to this command is <see cref="SubscribeAck"/>.
    /// </summary>
    /// <remarks>
    /// Requests reach the actor in the order of their arrival, and it may reply in any order. To decline a durable message, call its <c>Reject</c> or
    /// <c>RetryAfter</c>, and then reply with any value.
    /// </remarks>
    public sealed record Serve<TRequest>(string Topic, IActorRef Handler, ReceiveOptions? Options = null) : IRegistration
    {
        /// <summary>
        /// How long the reply to a durable message may take after the actor has processed it. The message is then delivered again, because an actor
        /// that throws never replies. The default is one minute.
        /// </summary>
        /// <remarks>Time in the mailbox and in the actor's receive method does not count, and a late reply still completes the message.</remarks>
        public TimeSpan RedeliverAfter
        {
            get;
            init => field = value > TimeSpan.Zero && value <= CallOptions.MaxTimeout
                ? value
                : throw new ArgumentOutOfRangeException(nameof(value), value, "RedeliverAfter must be positive and at most one day");
        } = TimeSpan.FromMinutes(1);

        Registration IRegistration.Key => new(Handler, Topic, RegistrationKind.Handler) { Subscriber = Options?.Subscriber };

        Task IRegistration.RunAsync(IPeerPigeonMesh mesh, SubscriberMailbox mailbox, CancellationToken stop)
        {
            DurableReplies replies = new(mailbox, RedeliverAfter);
            IAsyncDisposable handler = mesh.Handle<TRequest, object>(
                Topic, (_, request, cancel) => request.MessageId is null ? mailbox.AskAsync(request, cancel) : replies.AskAsync(request, cancel),
                (Options ?? ReceiveOptions.Default) with { StartsInline = true });
            stop.UnsafeRegister(state => _ = handler.DisposeAsync().AsTask(), null);
            return Task.CompletedTask;
        }
    }

    /// <summary>
    /// Sends a local actor the <see cref="CurrentState"/>, and then <see cref="NetworkChanged"/>, <see cref="MemberJoined"/> and
    /// <see cref="MemberLeft"/>. An actor that falls behind gets only the net changes.
    /// </summary>
    public sealed record SubscribeToEvents(IActorRef Subscriber) : IRegistration
    {
        /// <summary>
        /// Whether the actor also receives <see cref="PeerLinked"/> and <see cref="PeerUnlinked"/>. A PeerPigeon 1.1.3 peer is never a member, so
        /// only its link shows it. The default is false.
        /// </summary>
        public bool IncludeLinks { get; init; }

        Registration IRegistration.Key => new(Subscriber, Topic: null, RegistrationKind.Events);

        Task IRegistration.RunAsync(IPeerPigeonMesh mesh, SubscriberMailbox mailbox, CancellationToken stop) =>
            mailbox.ForwardAsync(MeshEventFeed.ReadAsync(mesh, IncludeLinks, stop), _ => null, stop);
    }

    /// <summary>
    /// Ends an actor's subscription and handler for a topic or, if the topic is null, its events. The reply is <see cref="UnsubscribeAck"/>.
    /// </summary>
    public sealed record Unsubscribe(string? Topic, IActorRef Subscriber) : INoSerializationVerificationNeeded;

    /// <summary>Publishes a value. There is no reply unless it fails.</summary>
    public sealed record Publish(string Topic, object? Message, CallOptions? Options = null) : IMediatorCall
    {
        async Task<object?> IMediatorCall.RunAsync(IPeerPigeonMesh mesh)
        {
            await mesh.PublishAsync(Topic, Message, Options ?? CallOptions.Default);
            return null;
        }
    }

    /// <summary>Sends a request to one member. The reply is a <see cref="MemberReply{T}"/> with its value.</summary>
    public sealed record Request<TReply>(To To, string Topic, object? Message, CallOptions? Options = null) : IMediatorCall
    {
        async Task<object?> IMediatorCall.RunAsync(IPeerPigeonMesh mesh) => await mesh.AskOneAsync<TReply>(To, Topic, Message, Options);
    }

    /// <summary>Sends a request to all matching members. The reply is an array with a <see cref="MemberReply{T}"/> for each.</summary>
    public sealed record RequestAll<TReply>(To To, string Topic, object? Message, CallOptions? Options = null) : IMediatorCall
    {
        async Task<object?> IMediatorCall.RunAsync(IPeerPigeonMesh mesh)
        {
            List<MemberReply<TReply>> replies = [];
            await foreach (MemberReply<TReply> reply in mesh.AskAllAsync<TReply>(To, Topic, Message, Options ?? CallOptions.Default))
                replies.Add(reply);
            return replies.ToArray();
        }
    }

    /// <summary>Sends a durable message. The reply is an <see cref="EnqueuedMessage"/>.</summary>
    /// <remarks>It is also an element of <see cref="IPeerPigeonMesh.EnqueueBatchAsync"/>.</remarks>
    public sealed record Enqueue(To To, string Topic, object? Message, TimeSpan ExpiresIn, CallOptions? Options = null) : IMediatorCall
    {
        async Task<object?> IMediatorCall.RunAsync(IPeerPigeonMesh mesh) => await mesh.EnqueueAsync(To, Topic, Message, ExpiresIn, Options);
    }

    /// <summary>The subscription or handler is active.</summary>
    public sealed record SubscribeAck(string Topic, IActorRef Subscriber) : IDeadLetterSuppression;

    /// <summary>The subscription or handler has ended. Messages that were on their way may still arrive.</summary>
    public sealed record UnsubscribeAck(string? Topic, IActorRef Subscriber) : IDeadLetterSuppression;

    /// <summary>The first message of <see cref="SubscribeToEvents"/>: the status, and the members of the active network.</summary>
    public sealed record CurrentState(MeshStatus Status, ImmutableArray<MeshMember> Members) : IDeadLetterSuppression
    {
        /// <summary>The open links, if <see cref="SubscribeToEvents.IncludeLinks"/> is set.</summary>
        public ImmutableArray<MeshPeer> Links { get; init; } = [];
    }

    /// <summary>The peer fell back, returned, changed its home network, or gained or lost its hub connection.</summary>
    public sealed record NetworkChanged(MeshStatus Status) : IDeadLetterSuppression;
}
