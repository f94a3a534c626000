using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Options for publishing, asking and enqueueing. A call throws <see cref="ArgumentException"/> for one that does not apply.</summary>
public sealed record CallOptions
{
    internal const int MaxKeyLength = 1024;

    internal static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(1);

    /// <summary>The default options.</summary>
    public static CallOptions Default { get; } = new();

    /// <summary>How long a request waits for its reply, up to one day. The default is 10 seconds.</summary>
    public TimeSpan Timeout
    {
        get;
        init => field = value > TimeSpan.Zero && value <= MaxTimeout
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "Timeout must be positive and at most one day");
    } = TimeSpan.FromSeconds(10);

    /// <summary>Whether a request may go to another member when the first one stops responding, although it may have run there.</summary>
    public bool Idempotent { get; init; }

    /// <summary>
    /// Whether <c>AskAllAsync</c> also yields an outcome for each matching member that is offline or has just withdrawn its handler, with
    /// <see cref="MeshErrors.UnknownPeer"/>. A member that may be running, but cannot be reached, always yields
    /// <see cref="MeshErrors.PeerUnreachable"/>.
    /// </summary>
    public bool IncludeAbsent { get; init; }

    /// <summary>
    /// Whether the call is sent in the public global network during a fallback. By default it reaches only this peer's own
    /// subscriptions and handlers, and fails with <see cref="MeshErrors.HomeAway"/> if none matches.
    /// </summary>
    public bool InGlobal { get; init; }

    /// <summary>
    /// Whether enqueueing accepts and remembers a new id for the addressee's name. By default it fails with <see cref="MeshErrors.NameChanged"/>.
    /// </summary>
    public bool AcceptChangedId { get; init; }

    /// <summary>
    /// Makes enqueueing safe to repeat: a call with the key, addressee and topic of an earlier message returns that message. A key has up to
    /// 1,024 characters, and is remembered across restarts until 24 hours after its message has finished, or until that is cancelled or purged.
    /// </summary>
    /// <remarks>
    /// If the earlier message was rejected or has expired, the call sends it again with the new content, or an event with its stored content.
    /// </remarks>
    public string? DeduplicationKey
    {
        get;
        init => field = value is null or { Length: > 0 and <= MaxKeyLength }
            ? value
            : throw new ArgumentException($"DeduplicationKey has {value.Length} characters; use 1 to {MaxKeyLength}, or null", nameof(value));
    }

    /// <summary>How often a durable message may fail before it becomes a dead letter. By default it is retried until it expires.</summary>
    /// <remarks>An attempt counts too if the handler postpones the message, or its process dies.</remarks>
    public int? MaxAttempts { get; init => field = ReceiveOptions.CheckAttempts(value); }

    /// <summary>
    /// Whether a durable message keeps its place among all messages to its addressee. By default, one that keeps failing or has no receiver holds
    /// back only its own topic, and work runs in parallel. Strict work runs alone among the work with its selection, on whichever worker.
    /// </summary>
    public bool StrictOrder { get; init; }

    /// <summary>
    /// Runs this peer's work with the same key and selection in order and one at a time, on any topic and at any worker. Different keys run in
    /// parallel, and a failing job holds back only its own. A key has up to 1,024 characters, and is case-sensitive.
    /// </summary>
    /// <remarks>It is refused for a named addressee, for <c>EnqueueAllAsync</c>, and together with <see cref="StrictOrder"/>.</remarks>
    public string? OrderingKey
    {
        get;
        init => field = value is null or { Length: > 0 and <= MaxKeyLength }
            ? value
            : throw new ArgumentException($"OrderingKey has {value.Length} characters; use 1 to {MaxKeyLength}, or null", nameof(value));
    }

    /// <summary>
    /// Schedules a durable message. Its sender keeps it on disk until this time on its own clock, and must be running then. Meanwhile it can be
    /// listed and cancelled, and holds up no other message. A time in the past means now.
    /// </summary>
    /// <remarks>
    /// It must be at least two seconds before the message's expiry, which counts from the call. It is refused together with
    /// <see cref="StrictOrder"/> or <see cref="OrderingKey"/>.
    /// </remarks>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>
    /// The time limit of each attempt of a durable message, up to one day. After it, the handler's token is cancelled and the attempt fails.
    /// </summary>
    /// <remarks>
    /// The default is <see cref="System.Threading.Timeout.InfiniteTimeSpan"/>: no handler is cancelled for taking long, and work stays with its
    /// worker for as long as that answers.
    /// </remarks>
    public TimeSpan WorkTimeout
    {
        get => TimeLimit ?? System.Threading.Timeout.InfiniteTimeSpan;
        init => TimeLimit = value == System.Threading.Timeout.InfiniteTimeSpan ? null : CheckWorkTimeout(value);
    }

    /// <summary>
    /// Whether <see cref="WorkTimeout"/> cancels the handler. If false, work is only assigned again, and the first run that succeeds completes it.
    /// The default is true. It needs a <see cref="WorkTimeout"/>.
    /// </summary>
    public bool? CancelOnWorkTimeout { get; init; }

    /// <summary>The serializer of the value and the reply. The default is <see cref="MeshOptions.Serializer"/>.</summary>
    public PayloadSerializer? Serializer { get; init; }

    /// <summary>
    /// Headers that travel beside the value: up to 128, and 16 KiB in total. Names are case-sensitive printable ASCII, without ':' or '='.
    /// </summary>
    /// <remarks>
    /// The baggage of <c>Activity.Current</c> counts against these limits, and is left out if it does not fit. A durable message's
    /// <c>DeduplicationKey</c>, <c>NotBefore</c> and <c>WorkTimeout</c> count too, and the call fails with <c>too_large</c> if they do not fit.
    /// </remarks>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => SortedHeaders;
        init => SortedHeaders = MessageHeaders.Validate(value ?? MessageHeaders.None) is { } error
            ? throw new ArgumentException(error, nameof(value))
            : MessageHeaders.None.SetItems(value ?? MessageHeaders.None);
    }

    /// <summary>The <see cref="WorkTimeout"/>, if it was set.</summary>
    internal TimeSpan? TimeLimit { get; init; }

    internal ImmutableSortedDictionary<string, string> SortedHeaders { get; private init; } = MessageHeaders.None;

    /// <summary>For a call that a gateway makes for a web page, the <see cref="TopicMessage{T}.User"/> that its receiver sees.</summary>
    internal string? User { get; init; }

    /// <summary>For a durable message that has waited in a database's outbox, when it was saved there.</summary>
    internal DateTimeOffset? CreatedAt { get; init; }

    /// <summary>The key that the receiver of such a message sees. It stays the same when a retry changes <see cref="DeduplicationKey"/>.</summary>
    internal string? ReceiverKey { get; init; }

    /// <summary>If such a message is an event, its one subscriber. The outbox has selected them, and sends each a copy.</summary>
    internal To? OnlyFor { get; init; }

    /// <summary>If such an event is replayed, the <see cref="TopicMessage{T}.ReplayRound"/> that its receiver sees.</summary>
    internal string? ReplayRound { get; init; }

    /// <summary>The network for which such a message was saved. Enqueueing fails in any other home network.</summary>
    internal NetworkName? Network { get; init; }

    private static TimeSpan CheckWorkTimeout(TimeSpan value) => value > TimeSpan.Zero && value <= MaxTimeout
        ? value
        : throw new ArgumentOutOfRangeException(nameof(value), value, "WorkTimeout must be positive and at most one day, or infinite");
}

/// <summary>Options for a subscription or a handler. One that does not apply causes an <see cref="ArgumentException"/>.</summary>
public sealed record ReceiveOptions
{
    /// <summary>The default options.</summary>
    public static ReceiveOptions Default { get; } = new();

    /// <summary>
    /// How many messages may wait, in addition to the limit of <c>messaging.receive-bytes</c>. Beyond it, a subscription skips its oldest message,
    /// and a handler refuses requests with <see cref="MeshErrors.Busy"/>, as it does those that it could not finish in time.
    /// In a <see cref="Group"/>, it limits the unread messages from each publisher instead. The default is 65,536.
    /// </summary>
    public int Capacity { get; init => field = Positive(value, nameof(Capacity)); } = 65_536;

    /// <summary>How many messages a handler runs at once. Publications run one at a time. The default is 64.</summary>
    public int MaxConcurrency { get; init => field = Positive(value, nameof(MaxConcurrency)); } = 64;

    /// <summary>How many durable messages a batch handler gets in one call. A batch also ends at about 1 MiB. The default is 256.</summary>
    public int MaxBatchSize { get; init => field = Positive(value, nameof(MaxBatchSize)); } = 256;

    /// <summary>
    /// Whether durable messages are delivered here. By default a handler gets them, because it reports their outcome, and a subscription does not.
    /// </summary>
    /// <remarks>A subscription that accepts them confirms each one by asking for the next message.</remarks>
    public bool? AcceptDurable { get; init; }

    /// <summary>As <see cref="CallOptions.MaxAttempts"/>, for the durable messages that are delivered here. The lower limit applies.</summary>
    public int? MaxAttempts { get; init => field = CheckAttempts(value); }

    /// <summary>
    /// The longest delay before a failed durable message is delivered again, from one second to one day. The delay starts at one second, and
    /// doubles up to this. The default is one minute.
    /// </summary>
    public TimeSpan MaxRetryDelay
    {
        get;
        init => field = value >= TimeSpan.FromSeconds(1) && value <= CallOptions.MaxTimeout
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "MaxRetryDelay must be from one second to one day");
    } = RetryPolicy.DefaultMaxDelay;

    /// <summary>Whether any peer in the global network can reach the subscription or handler during a fallback. The default is false.</summary>
    public bool InGlobal { get; init; }

    /// <summary>The serializer of the values and the replies. The default is <see cref="MeshOptions.Serializer"/>.</summary>
    public PayloadSerializer? Serializer { get; init; }

    /// <summary>
    /// The group of a subscription, or null. Subscriptions in one group share their topic: each message goes to one of them, on any member.
    /// </summary>
    /// <remarks>
    /// A member holds up to 256 unread messages from each publisher; for long jobs, lower that with <c>Capacity</c>. If it stops, they go to another
    /// member and keep their sender. If their publisher has left and no other member is running, a stopping host keeps reading them for up to 20
    /// seconds. Messages that cannot be passed on are logged as event 1702. Those of a crashed member count in another member's <c>Missed</c>.
    /// </remarks>
    public string? Group
    {
        get;
        init => field = value is not null && TopicInterest.ValidateGroup(value) is { } error
            ? throw new ArgumentException(error, nameof(value))
            : value;
    }

    /// <summary>
    /// Makes a handler a replica of a durable subscriber, usually named after its service. The subscriber gets each event for
    /// <see cref="To.Subscribers"/> at one of its replicas, also those that are published while it is off.
    /// </summary>
    /// <remarks>
    /// The network remembers the name and the handler's pattern until <see cref="IMeshQueue.DeleteSubscriberAsync"/>. A name has up to 64
    /// characters without white space, '*' or '=', and is case-sensitive. A subscription cannot have one. The handler takes only durable
    /// messages; a second handler of the pattern, without a subscriber, can take its publications and requests.
    /// </remarks>
    public string? Subscriber
    {
        get;
        init => field = value is not null && TopicInterest.ValidateSubscriber(value) is { } error
            ? throw new ArgumentException(error, nameof(value))
            : To.NormalizeName(value);
    }

    /// <summary>
    /// Whether a subscription only observes: it skips messages when its connection is slow, and never paces a publisher. By default, only a
    /// subscription to <c>&gt;</c> does. A subscription in a <see cref="Group"/> never does.
    /// </summary>
    public bool? IsMonitor { get; init; }

    /// <summary>Whether a handler's requests start in the order of their arrival. It must then return its task quickly.</summary>
    internal bool StartsInline { get; init; }

    /// <summary>Whether these are the options of a handler that also gets publications, or of the subscription that feeds it.</summary>
    internal bool AcceptsPublications { get; init; }

    /// <summary>Is called on an actor when a subscription learns of lost messages, which it would report only with the next one.</summary>
    internal Action? OnMissed { get; init; }

    /// <summary>Whether two handlers may have one pattern, because they get different messages.</summary>
    internal bool MayShareTopicWith(ReceiveOptions other) => Subscriber != other.Subscriber;

    internal static int? CheckAttempts(int? value) => value is { } limit ? Positive(limit, nameof(MaxAttempts)) : null;

    private static int Positive(int value, string name) =>
        value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), value, $"{name} must be at least 1");
}
