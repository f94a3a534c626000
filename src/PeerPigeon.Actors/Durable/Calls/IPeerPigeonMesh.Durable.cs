namespace PeerPigeon.Actors;

public partial interface IPeerPigeonMesh
{
    /// <summary>Lists, cancels and retries the durable messages of this peer.</summary>
    IMeshQueue Queue { get; }

    /// <summary>Sends a durable message to a member of the home network, which may be absent. Both sides need a state directory.</summary>
    /// <remarks>
    /// Completes when the message is on this peer's disk, also while offline or in a fallback. Custodians may keep a copy, but cannot read it. The
    /// addressee passes it to one handler of the topic, at least once and in order (docs/build/durable-messages.md).
    /// </remarks>
    /// <param name="to">
    /// The name or id of a member that this peer has seen before. With a tag or <see cref="To.Any"/>, the message is work: this peer assigns it to
    /// one matching member that handles the topic, in no particular order. <see cref="To.All"/> means
    /// <see cref="EnqueueAllAsync"/>. With <see cref="To.Subscribers"/>, it is an event, which is work for each subscriber of the topic.
    /// </param>
    /// <param name="topic">Tokens separated by dots.</param>
    /// <param name="value">The value, of at most 1 MiB when serialized.</param>
    /// <param name="expiresIn">How long the message may wait, up to 365 days, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="options">Headers, deduplication key, attempt limit and order. The options for requests are refused.</param>
    /// <param name="cancellationToken">Cancels the wait. <see cref="IMeshQueue.CancelAsync"/> recalls a message.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NoState"/>, <see cref="MeshErrors.UnknownPeer"/>, <see cref="MeshErrors.NameChanged"/>,
    /// <see cref="MeshErrors.AmbiguousName"/>, <see cref="MeshErrors.StoreFull"/>, <see cref="MeshErrors.TooLarge"/>.
    /// </exception>
    /// <example>
    /// <code>
    /// EnqueuedMessage command = await mesh.EnqueueAsync(To.Name("shop-1"), "commands", "stocktaking", TimeSpan.FromDays(7));
    /// await mesh.WaitForReceiptAsync(command.MessageId, stop);
    /// </code>
    /// </example>
    Task<EnqueuedMessage> EnqueueAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Enqueues durable messages in one commit and in their order: all of them, or none, also after a crash.</summary>
    /// <remarks>
    /// Each is then delivered like a message of <see cref="EnqueueAsync"/>, and has its own id, expiry and outcome. A deduplication key also
    /// matches the messages before it in the batch.
    /// </remarks>
    /// <param name="messages">Up to 1,000 messages with 8 MiB in all, none of them for <see cref="To.All"/>. They are enumerated once.</param>
    /// <param name="cancellationToken">Cancels the wait. The batch may still be stored.</param>
    /// <returns>One result for each message, in the same order.</returns>
    /// <exception cref="MeshException">As <see cref="EnqueueAsync"/>. <see cref="MeshException.BatchIndex"/> identifies the message.</exception>
    /// <exception cref="ArgumentException">A message is null, is for <see cref="To.All"/>, or has an invalid expiry.</exception>
    Task<IReadOnlyList<EnqueuedMessage>> EnqueueBatchAsync(IEnumerable<MeshPubSub.Enqueue> messages, CancellationToken cancellationToken = default);

    /// <summary>Sends a durable message to every other member of a selection, including those that are absent.</summary>
    /// <remarks>
    /// It is enqueued for all of them or for none, and its value is stored once. The returned id shows, awaits, cancels and retries it for all.
    /// The addressees are those in the roster of a managed network, or else those that this peer has seen with a state directory. Tags are those
    /// that it saw last. Members that may not subscribe to the topic, and those that join later, get nothing.
    /// </remarks>
    /// <param name="to"><see cref="To.All"/>, a role or a tag.</param>
    /// <param name="topic">Tokens separated by dots.</param>
    /// <param name="value">The value, of at most 1 MiB when serialized.</param>
    /// <param name="expiresIn">How long the message may wait, up to 365 days, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="options">Headers, deduplication key, attempt limit and order.</param>
    /// <param name="cancellationToken">Cancels the wait. <see cref="IMeshQueue.CancelAsync"/> recalls a message.</param>
    /// <exception cref="MeshException">
    /// As <see cref="EnqueueAsync"/>. <see cref="MeshErrors.UnknownPeer"/>: no member matches. <see cref="MeshErrors.NoState"/>: a present member
    /// that matches has a handler of the topic, but no state directory.
    /// </exception>
    Task<EnqueuedMessage> EnqueueAllAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Waits until the addressee has handled a durable message of this peer. It also works after a restart.</summary>
    /// <remarks>With several addressees, it waits for the outcome at each, and fails unless all have handled the message.</remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.Expired"/>: no receipt came in time; <see cref="MeshErrors.Rejected"/>, <see cref="MeshErrors.BadContent"/> or
    /// <see cref="MeshErrors.NoState"/>: the addressee rejected it; <see cref="MeshErrors.Cancelled"/>; <see cref="MeshErrors.Dead"/>;
    /// <see cref="MeshErrors.NetworkChanged"/>: the message belongs to a former home network, where it may still be delivered;
    /// <see cref="MeshErrors.NotFound"/>: the id is unknown, or the message expired, or as work finished, more than seven days ago.
    /// </exception>
    Task WaitForReceiptAsync(string messageId, CancellationToken cancellationToken = default);
}
