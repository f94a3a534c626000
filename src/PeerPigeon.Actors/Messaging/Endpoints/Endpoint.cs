using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>A subscription or request handler of the application. It is the thread-safe boundary between the actors and the user's code.</summary>
internal abstract class Endpoint(string pattern, ReceiveOptions options)
{
    public string Pattern { get; } = Payloads.CheckTopic(pattern, allowsWildcards: true);

    public ReceiveOptions Options => options;

    /// <summary>The version of this peer's profile that first announced the pattern. The registry sets it.</summary>
    public long Version { get; set; }

    /// <summary>Its place in the order of registration. The registry sets it.</summary>
    public long Number { get; set; }

    /// <summary>Whether callers can take their work to another member, so that a draining peer withdraws the endpoint.</summary>
    public abstract bool SharesWork { get; }

    public virtual TopicInterest Interest => new(Pattern, Version) { Subscriber = options.Subscriber };

    /// <summary>Whether it gets durable messages. Only an endpoint that reports their outcome does by default.</summary>
    public virtual bool AcceptsDurable => options.AcceptDurable == true;

    /// <summary>How many durable messages it takes in one call.</summary>
    public virtual int BatchSize => 1;

    /// <summary>Whether its return confirms all messages of a call, however many it has looked at.</summary>
    public virtual bool IsBatchHandler => false;

    /// <summary>Whether it runs a handler of the application, which counts against the limit of the host.</summary>
    public virtual bool TakesTurns => false;

    /// <summary>When the endpoint was registered. The registry sets it.</summary>
    public MonotonicTime? StartedAt { get; set; }

    /// <summary>Passes a durable message, or a handler's publication, to the application, and reports how that ended. It never fails.</summary>
    /// <remarks>A durable message that the application has started is reported when that returns, also after a cancellation.</remarks>
    public abstract Task<SessionMessage.Reply> DeliverAsync(Delivery delivery, CancellationToken cancel);

    /// <summary>Hands back the shared work that has not started.</summary>
    public abstract void RefuseWaiting();

    /// <summary>Called when the host stops. Waits, for a limited time, for work that no other member can take over.</summary>
    public virtual Task DrainAsync() => Task.CompletedTask;
}

/// <summary>An incoming message on its way to an endpoint. It is deserialized there, outside the actors.</summary>
internal sealed record Delivery(TopicPayload Payload, PeerId From, string? FromName, NetworkName Network, MessagingContext Context)
{
    /// <summary>The id of a durable message; otherwise null.</summary>
    public string? MessageId { get; init; }

    /// <inheritdoc cref="TopicMessage{T}.Subscriber" />
    public string? Subscriber { get; init; }

    /// <summary>For work and events, the time of the call that enqueued it.</summary>
    public DateTimeOffset? CreatedAt { get; init; }

    /// <inheritdoc cref="TopicMessage{T}.Attempt" />
    public int Attempt { get; init; }

    /// <summary>Whether it is a publication on its way to a handler. No other member could take it, so the handler does not refuse it.</summary>
    public bool IsPublication { get; init; }

    /// <inheritdoc cref="TopicMessage{T}.Missed" />
    public long Missed { get; init; }

    /// <summary>The turn of a durable message, which it gets before its attempt begins.</summary>
    public Turn? Turn { get; init; }

    /// <summary>Set by the application before it completes a request or a durable message.</summary>
    public Decline? Decline { get; set; }

    /// <summary>In the first message of a batch, all of its messages.</summary>
    public Delivery[]? Batch { get; set; }

    /// <summary>For a message of a batch that could not be deserialized, its result in place of the batch's.</summary>
    public SessionMessage.Reply? OwnReply { get; set; }

    /// <summary>Receives the outcome of a durable message from a subscription's reader.</summary>
    public TaskCompletionSource<SessionMessage.Reply>? Completion { get; set; }

    /// <summary>For a message of a subscription group: reports to the publisher whether it was taken from the queue, or is handed back.</summary>
    public Action<bool>? Settle { get; init; }

    /// <summary>Set for a message of a subscription group.</summary>
    public UnreadMessage? Unread { get; init; }

    /// <summary>The sender, as logs name it.</summary>
    public string Sender => MemberLabel.Of(From, FromName);

    private RosterAccess? Access => Context.Mesh.ManagedIn(Network)?.Access;

    /// <exception cref="MeshException">The payload is not a <typeparamref name="T"/>.</exception>
    public TopicMessage<T> Read<T>(PayloadSerializer serializer, Endpoint receiver, TimeSpan? timeLeft = null)
    {
        bool isPublication = MessageId is null && timeLeft is null;
        T value = Payloads.Deserialize<T>(Payload.Bytes, serializer);
        Context.Mesh.Ports.Tap?.OnReceived(Payload.Topic, value, From);
        return new(Payload.Topic, value, From, Network)
        {
            FromName = Access is { } access ? access.LastEntryOf(From)?.Name : FromName,
            FromRoles = Access is null ? Array.Empty<string>() : Access.LastEntryOf(From)?.Roles ?? [],
            User = MessageMetadata.UserOf(Payload),
            MessageId = MessageId,
            Subscriber = Subscriber,
            Attempt = Attempt,
            Handle = isPublication ? new() { ReachesEveryReplica = receiver.Options.Group is null } : new(this),
            DeduplicationKey = MessageMetadata.KeyOf(this),
            CreatedAt = MessageId is null ? null : MessageMetadata.CreationOf(Payload) ?? CreatedAt,
            ReplayRound = MessageMetadata.ReplayRoundOf(this),
            Headers = MessageMetadata.Strip(Payload.Headers),
            Missed = Missed,
            TimeLeft = timeLeft,
        };
    }
}
