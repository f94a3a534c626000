using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Inspects and manages the durable messages that this peer has enqueued (docs/build/durable-messages.md). It also works offline.</summary>
/// <remarks>With an EF Core outbox, it also has the rows of its table, at every replica. They are listed after the peer's own messages.</remarks>
public interface IMeshQueue
{
    /// <summary>Lists waiting messages, failed messages and recently finished messages, oldest first.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/>: <see cref="QueueQuery.After"/> is not a message id.</exception>
    Task<IReadOnlyList<QueuedMessage>> ListAsync(QueueQuery? query = null, CancellationToken cancellationToken = default);

    /// <summary>Describes one message that <see cref="ListAsync"/> would list, or one that was sent to several addressees.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>.</exception>
    Task<QueuedMessage> GetAsync(string messageId, CancellationToken cancellationToken = default);

    /// <summary>Reads the value and the headers of a message that is waiting or has failed.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>; <see cref="MeshErrors.BadContent"/>: it is damaged.</exception>
    Task<QueuedContent> GetContentAsync(string messageId, CancellationToken cancellationToken = default);

    /// <summary>Counts the messages of each addressee, and those that this peer stores for other senders.</summary>
    Task<QueueUsage> GetUsageAsync(CancellationToken cancellationToken = default);

    /// <summary>Cancels a waiting message, also at its custodians and its addressee. A running handler has its token cancelled.</summary>
    /// <remarks>This frees its <see cref="CallOptions.DeduplicationKey"/>, so that a replacement can have the same one.</remarks>
    /// <returns>
    /// The state of the message. A message that has already finished keeps its state. <see cref="QueueState.Cancelled"/> later becomes
    /// <see cref="QueueState.Handled"/> if the message was handled before the cancellation arrived.
    /// </returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>.</exception>
    Task<QueueState> CancelAsync(string messageId, CancellationToken cancellationToken = default);

    /// <summary>At its addressee, rejects a message that keeps failing, as its handler could. Later messages of its topic then run.</summary>
    /// <remarks><see cref="QueueQuery.From"/> lists such messages. The content is kept, so that it can be retried or purged.</remarks>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>: no such message keeps failing here.</exception>
    Task RejectAsync(string messageId, CancellationToken cancellationToken = default);

    /// <summary>Enqueues a dead, rejected or expired message again, behind the waiting ones. Its attempts and lifetime start again.</summary>
    /// <remarks>It keeps its id. If its addressee has been removed from a managed network, it goes to the member that has the name now.</remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NotFound"/>; <see cref="MeshErrors.Conflict"/>: it has not failed, or was evicted; <see cref="MeshErrors.StoreFull"/>;
    /// <see cref="MeshErrors.UnknownPeer"/>; <see cref="MeshErrors.Forbidden"/>.
    /// </exception>
    Task RetryAsync(string messageId, CancellationToken cancellationToken = default);

    /// <summary>Retries failed messages in the order in which they were first enqueued.</summary>
    /// <remarks>A large selection takes several commits, so repeat the call after a crash.</remarks>
    /// <param name="query">Selects them. The default is all.</param>
    /// <param name="expiresIn">Their new lifetime, or <see cref="Timeout.InfiniteTimeSpan"/>. By default, each gets its former one.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>How many were retried.</returns>
    /// <exception cref="MeshException">Some could not be retried, for a reason of <see cref="RetryAsync"/>. The others were.</exception>
    Task<int> RetryAllAsync(FailedQuery? query = null, TimeSpan? expiresIn = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes one dead, rejected or expired message.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>; <see cref="MeshErrors.Conflict"/>: it has not failed.</exception>
    Task PurgeAsync(string messageId, CancellationToken cancellationToken = default);

    /// <summary>Deletes the dead letters of one addressee, or all of them.</summary>
    /// <param name="to">As <see cref="QueueQuery.To"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>How many were deleted.</returns>
    Task<int> PurgeAllAsync(To? to = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes dead, rejected and expired messages.</summary>
    /// <param name="query">Selects them. The default is all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>How many were deleted.</returns>
    Task<int> PurgeFailedAsync(FailedQuery? query = null, CancellationToken cancellationToken = default);

    /// <summary>Delivers the incoming messages that are encrypted for a machine that this member of a managed network has replaced.</summary>
    /// <remarks>
    /// Messages that have expired meanwhile also need a retry, and one that was already handled can run again. The encrypted copies use up to
    /// half of this peer's quota, so call it again if more arrive.
    /// </remarks>
    /// <param name="oldKey">That machine's <see cref="PeerState.Key"/>. It is not stored.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>How many were decrypted.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.Conflict"/>: this member has not replaced the owner of the key.</exception>
    Task<int> DecryptAsync(IPeerKey oldKey, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until the members that are present have stored the registrations of this peer's handlers with a
    /// <see cref="ReceiveOptions.Subscriber"/>. From then on, those subscribers get every event of these members, and of those that join later.
    /// </summary>
    /// <remarks>It has no time limit, and waits while this peer is offline. Readiness checks wait for the same.</remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.Forbidden"/>: this member may not subscribe to all topics of a pattern; <see cref="MeshErrors.TooLarge"/>: the network
    /// has too many registrations.
    /// </exception>
    Task WaitUntilSubscribedAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes a subscriber, or one of its topics, in the whole network. Its waiting and failed events are discarded.</summary>
    /// <remarks>It completes when this peer has stored the deletion. Each publisher follows when it learns of it.</remarks>
    /// <param name="subscriber">Its name, as in <see cref="QueueUsage.Subscribers"/>.</param>
    /// <param name="topic">One of its <see cref="SubscriberStatus.Topics"/>. The default, null, deletes all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The topics that were deleted.</returns>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NotFound"/>; <see cref="MeshErrors.Conflict"/>: a running replica still handles such a topic;
    /// <see cref="MeshErrors.Forbidden"/>: this member is no admin, and may not subscribe to it;
    /// <c>not_connected</c>: this peer has not caught up with the network's subscribers.
    /// </exception>
    Task<IReadOnlyList<string>> DeleteSubscriberAsync(string subscriber, string? topic = null, CancellationToken cancellationToken = default);

    /// <summary>Sends a subscriber the events that this peer's outbox has kept, in their order, and ahead of its later events.</summary>
    /// <remarks>
    /// It completes when the database has the request. A subscriber that has not registered yet gets the events when it does.
    /// <see cref="SubscriberStatus.Replay"/> shows the progress.
    /// </remarks>
    /// <param name="subscriber">Its <see cref="ReceiveOptions.Subscriber"/>.</param>
    /// <param name="since">The earliest <see cref="TopicMessage{T}.CreatedAt"/>.</param>
    /// <param name="bookAgain">Whether its inbox also runs the events that it has booked. By default it skips them.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.Conflict"/>: no outbox keeps events, or the subscriber has a replay.</exception>
    Task ReplayAsync(string subscriber, DateTimeOffset since, bool bookAgain = false, CancellationToken cancellationToken = default);

    /// <summary>Ends the replay of a subscriber, whose later events then go on.</summary>
    /// <returns>False if it has none.</returns>
    Task<bool> CancelReplayAsync(string subscriber, CancellationToken cancellationToken = default);
}

/// <summary>The state of a durable message, as its sender knows it.</summary>
public enum QueueState
{
    /// <summary>The message has no outcome yet.</summary>
    Waiting,

    /// <summary>A handler or subscription has completed it.</summary>
    Handled,

    /// <summary>The addressee has rejected it, or could not read it.</summary>
    Rejected,

    /// <summary>No receipt came in time.</summary>
    Expired,

    /// <summary>The sender has cancelled it.</summary>
    Cancelled,

    /// <summary>The message is kept as a dead letter, usually because it has reached its attempt limit.</summary>
    Dead,
}

/// <summary>Selects durable messages.</summary>
public sealed record QueueQuery
{
    /// <summary>
    /// The addressee: a name or id, a tag for the work that was enqueued with that tag, or <see cref="Actors.To.Any"/> for the work that any member
    /// may do. <see cref="Actors.To.Subscriber"/> selects the events for one subscriber, and <see cref="Actors.To.Subscribers"/> those for any.
    /// The default, null, selects all messages.
    /// </summary>
    public To? To { get; init; }

    /// <summary>
    /// Selects incoming messages instead, by their sender, or with <see cref="Actors.To.All"/> from all senders. Only those that need an operator
    /// are listed: those that keep failing, the failed ones that their sender may no longer have, and those of a removed member that wait for an
    /// admin's decision.
    /// </summary>
    public To? From { get; init; }

    /// <summary>The state. The default, null, selects all.</summary>
    public QueueState? State { get; init; }

    /// <summary>Selects the parts of an event or of a message to every member, by the id of the whole.</summary>
    public string? ParentId { get; init; }

    /// <summary>The earliest <see cref="QueuedMessage.EnqueuedAt"/>. The default, null, is no limit.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The first <see cref="QueuedMessage.EnqueuedAt"/> that is too late. The default, null, is no limit.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The id of the last message of the previous page.</summary>
    public string? After { get; init; }

    /// <summary>The maximum number of messages. The default is 1,000.</summary>
    public int Limit
    {
        get;
        init => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), value, "Limit must be at least 1");
    } = 1000;

    internal bool HasTimes => Since is not null || Until is not null;

    internal bool IncludesTime(DateTimeOffset time) => !(time < Since) && !(time >= Until);
}

/// <summary>A durable message of this peer. Its times are on this peer's clock.</summary>
/// <param name="MessageId">Its id.</param>
/// <param name="Addressee">
/// The addressee's name, or its id if it has none. For a work queue, the tag as <c>key=value</c>, or <c>*</c>. For an event,
/// <c>subscriber:name</c>, or <c>subscriber:*</c> for the whole and for subscribers that are not selected yet.
/// </param>
/// <param name="Topic">Its topic.</param>
/// <param name="State">Its state.</param>
public sealed record QueuedMessage(string MessageId, string Addressee, string Topic, QueueState State)
{
    /// <summary>The id of the addressee; null for a work queue.</summary>
    public PeerId? To { get; init; }

    /// <summary>For an incoming message, the id of its sender; otherwise null.</summary>
    public PeerId? From { get; init; }

    /// <summary>For an incoming message, its sender's name, or its id if that is unknown; otherwise null.</summary>
    public string? Sender { get; init; }

    /// <summary>For a work queue, the member to which the message was last assigned.</summary>
    public PeerId? Worker { get; init; }

    /// <summary>The delivery attempts that have been reported to the sender.</summary>
    public int Attempts { get; init; }

    /// <summary>Why the last attempt or the message failed; otherwise null. It is text from another member.</summary>
    public string? Reason { get; init; }

    internal FailureKind Failure => FailureReasons.KindOf(Reason);

    /// <summary>Its size, as quotas count it.</summary>
    public int Bytes { get; init; }

    /// <summary>Whether its content is kept, so that it can be read and, if it has failed, retried.</summary>
    public bool HasContent { get; init; }

    /// <summary>If it was sent to several addressees, the id of the whole message, which they all see; otherwise null.</summary>
    public string? ParentId { get; init; }

    /// <summary>
    /// For such a whole message, the number of addressees in each state; otherwise null. Its own state is the first that any of them has, of
    /// waiting, dead, rejected, expired, cancelled and handled.
    /// </summary>
    public IReadOnlyDictionary<QueueState, int>? Parts { get; init; }

    /// <summary>For a waiting message, how many other members have confirmed a copy since this peer started.</summary>
    public int Copies { get; init; }

    /// <summary>When it was enqueued, or for a scheduled message that has become due, when that was.</summary>
    public DateTimeOffset EnqueuedAt { get; init; }

    /// <summary>For a waiting message that is not due yet, its <see cref="CallOptions.NotBefore"/>; otherwise null.</summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>When it expires; <see cref="DateTimeOffset.MaxValue"/> if it does not.</summary>
    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>When the sender learned the outcome; null while it is waiting.</summary>
    public DateTimeOffset? FinishedAt { get; init; }

    /// <inheritdoc cref="Durable.FanOutSender.MayHaveMissedMember" />
    internal bool MayHaveMissedMember { get; init; }

    /// <summary>For an event that is waiting or has failed, the subscribers that have handled it.</summary>
    internal IReadOnlyList<string> HandledBy { get; init; } = [];
}

/// <summary>The durable messages that a peer stores. Each list starts with the largest user.</summary>
/// <param name="Outgoing">This peer's own messages, by addressee.</param>
/// <param name="Incoming">The messages that wait for this peer's handlers, by sender.</param>
/// <param name="Custody">The messages that this peer keeps for other members, by addressee.</param>
/// <param name="MaxBytes">The limit for each of the three: <c>storage.queue-bytes</c>.</param>
public sealed record QueueUsage(
    IReadOnlyList<QueueDepth> Outgoing, IReadOnlyList<QueueDepth> Incoming, IReadOnlyList<QueueDepth> Custody, long MaxBytes)
{
    /// <summary>Up to 1,000 topics whose messages are not getting through at this peer, oldest first.</summary>
    public IReadOnlyList<BlockedTopic> Blocked { get; init; } = [];

    /// <summary>
    /// The senders whose messages need an operator here. <see cref="QueueDepth.Waiting"/> counts those of a former member that are held, also as a
    /// custodian. <see cref="QueueDepth.Failed"/> counts the failed ones that the sender has not confirmed to have.
    /// </summary>
    public IReadOnlyList<QueueDepth> Held { get; init; } = [];

    /// <summary>The durable subscribers of the network, by name.</summary>
    public IReadOnlyList<SubscriberStatus> Subscribers
    {
        get;
        init => field = value ?? [];      // the JSON reader passes null for the answer of an older member
    } = [];
}

/// <summary>The durable messages of one addressee or sender.</summary>
/// <remarks>Only outgoing messages have outcomes. They are counted since this peer started, including those that it remembered then.</remarks>
/// <param name="Member">As <see cref="QueuedMessage.Addressee"/>.</param>
/// <param name="Id">The member's id; null for a work queue.</param>
public sealed record QueueDepth(string Member, PeerId? Id)
{
    /// <summary>The number of waiting messages.</summary>
    public int Waiting { get; init; }

    /// <summary>How many of them are scheduled, and not due yet.</summary>
    public int Scheduled { get; init; }

    /// <summary>Their size, as quotas count it.</summary>
    public long Bytes { get; init; }

    /// <summary>How long the oldest has waited; null if none is waiting. A sender leaves out those that are not due for over a minute.</summary>
    public TimeSpan? OldestAge { get; init; }

    /// <summary>The number of dead letters that are kept now.</summary>
    public int Dead { get; init; }

    /// <summary>The number of dead, rejected and expired messages that are kept now, and can be retried.</summary>
    public int Failed { get; init; }

    /// <summary>The number of rejected and expired messages whose content was erased, because the quota needed the room.</summary>
    public long Evicted { get; init; }

    /// <summary>The number of handled messages.</summary>
    public long Handled { get; init; }

    /// <summary>The number of rejected messages.</summary>
    public long Rejected { get; init; }

    /// <summary>The number of expired messages.</summary>
    public long Expired { get; init; }

    /// <summary>The number of cancelled messages.</summary>
    public long Cancelled { get; init; }
}
