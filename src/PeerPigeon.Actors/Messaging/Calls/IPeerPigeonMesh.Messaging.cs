using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public partial interface IPeerPigeonMesh
{
    /// <summary>Gets the known members of the active network that match, with their names and tags. This peer is not listed.</summary>
    /// <param name="filter">For example <c>To.Tag("role", "edge")</c>, or <see cref="To.All"/>.</param>
    IReadOnlyList<MeshMember> FindMembers(To filter) => [.. GetMembers().Members.Where(filter.Matches)];

    /// <summary>Finds the id of the one member of the home network that matches. A peer that is still joining waits for the member list.</summary>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.UnknownPeer"/>, <see cref="MeshErrors.AmbiguousName"/>, <see cref="MeshErrors.HomeAway"/>.
    /// </exception>
    Task<PeerId> ResolveAsync(To member, CancellationToken cancellationToken = default);

    /// <summary>Sends a value to every current subscriber of a topic in the home network, including those of this peer.</summary>
    /// <remarks>Completes when the message is queued. It waits only while even the fastest subscriber is behind; monitors do not count.</remarks>
    /// <param name="topic">Tokens separated by dots, such as <c>telemetry.edge-1</c>.</param>
    /// <param name="value">The value, of at most 1 MiB when serialized.</param>
    /// <param name="cancellationToken">Cancels the wait. It does not recall the message.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadTopic"/>, <see cref="MeshErrors.BadContent"/>, <see cref="MeshErrors.TooLarge"/>, <see cref="MeshErrors.HomeAway"/>,
    /// <see cref="MeshErrors.NotConnected"/>, <see cref="MeshErrors.Busy"/>.
    /// </exception>
    /// <example>
    /// <code>
    /// await mesh.PublishAsync("telemetry.garden", new Reading(21.5m));
    /// </code>
    /// </example>
    Task PublishAsync<T>(string topic, T value, CancellationToken cancellationToken = default) =>
        PublishAsync(topic, value, CallOptions.Default, cancellationToken);

    /// <inheritdoc cref="PublishAsync{T}(string, T, CancellationToken)" />
    Task PublishAsync<T>(string topic, T value, CallOptions options, CancellationToken cancellationToken = default);

    /// <summary>Receives the messages of a topic, from the start of the enumeration until it is disposed or the mesh stops.</summary>
    /// <remarks>
    /// Messages of one publisher arrive in order. A reader that falls behind skips the oldest ones: see <see cref="TopicMessage{T}.Missed"/>.
    /// </remarks>
    /// <param name="topic">A topic or a pattern, in which <c>*</c> matches one token and a final <c>&gt;</c> matches one or more.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadTopic"/>.</exception>
    /// <example>
    /// <code>
    /// await foreach (TopicMessage&lt;Reading&gt; reading in mesh.SubscribeAsync&lt;Reading&gt;("telemetry.*", stop))
    ///     Console.WriteLine($"{reading.Topic}: {reading.Value.Celsius}");
    /// </code>
    /// </example>
    IAsyncEnumerable<TopicMessage<T>> SubscribeAsync<T>(string topic, CancellationToken cancellationToken = default) =>
        SubscribeAsync<T>(topic, ReceiveOptions.Default, cancellationToken);

    /// <inheritdoc cref="SubscribeAsync{T}(string, CancellationToken)" />
    IAsyncEnumerable<TopicMessage<T>> SubscribeAsync<T>(string topic, ReceiveOptions options, CancellationToken cancellationToken = default);

    /// <summary>Waits until the members of the home network know the subscriptions and handlers that this peer has now.</summary>
    /// <remarks>
    /// It contacts each member, so select the publishers in a large network. A member that gets a request needs no such wait.
    /// Nameless members of a large network cannot confirm. They get two seconds, and warning 1707 reports that.
    /// </remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.PeerUnreachable"/>: no further member confirmed for 10 seconds; <see cref="MeshErrors.UnknownPeer"/>,
    /// <see cref="MeshErrors.NotConnected"/>, <see cref="MeshErrors.HomeAway"/>.
    /// </exception>
    Task WaitUntilKnownAsync(CancellationToken cancellationToken = default) => WaitUntilKnownAsync(To.All, cancellationToken);

    /// <inheritdoc cref="WaitUntilKnownAsync(CancellationToken)" />
    Task WaitUntilKnownAsync(To members, CancellationToken cancellationToken = default);

    /// <summary>Answers the requests on a topic. Disposing the result stops that, and waits for the requests that are running.</summary>
    /// <param name="topic">A topic or a pattern. An exact topic takes precedence over patterns, and an earlier pattern over a later one.</param>
    /// <param name="handler">Returns the reply. Its token is cancelled at the caller's deadline, or when the caller cancels.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadTopic"/>; <see cref="MeshErrors.Conflict"/> if the topic has a handler.</exception>
    /// <example>
    /// <code>
    /// await using IAsyncDisposable handler = mesh.Handle&lt;string, string&gt;("greet", (name, _) => Task.FromResult($"Hello {name}"));
    /// </code>
    /// </example>
    IAsyncDisposable Handle<TRequest, TReply>(string topic, Func<TRequest, CancellationToken, Task<TReply>> handler, ReceiveOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Handle<TRequest, TReply>(topic, (request, _, cancel) => handler(request, cancel), options);
    }

    /// <summary>Answers the requests on a topic, with a handler that also receives the caller, the exact topic and the remaining time.</summary>
    /// <inheritdoc cref="Handle{TRequest, TReply}(string, Func{TRequest, CancellationToken, Task{TReply}}, ReceiveOptions?)" />
    IAsyncDisposable Handle<TRequest, TReply>(
        string topic, Func<TRequest, TopicMessage<TRequest>, CancellationToken, Task<TReply>> handler, ReceiveOptions? options = null);

    /// <summary>Handles the durable messages on a topic in batches, for example with one database transaction for each.</summary>
    /// <remarks>
    /// A batch has consecutive messages of one sender and topic. It never waits to fill up. When the handler returns, its messages are handled,
    /// except those that it has rejected, and those from the first one that it has postponed. When it throws or the process dies, each message
    /// has used an attempt, and is delivered again in a batch of its own (docs/build/durable-messages.md).
    /// A handler that returns after its token was cancelled confirms nothing, because it may have skipped messages.
    /// </remarks>
    /// <param name="topic">A topic or a pattern, as for an ordinary handler.</param>
    /// <param name="handler">Its token is cancelled at the time limit of the messages, or when one of them is cancelled.</param>
    /// <param name="options">The options, such as <see cref="ReceiveOptions.MaxBatchSize"/>, or null for the defaults.</param>
    /// <returns>Disposing it removes the handler, and waits for the batches that are running.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadTopic"/>; <see cref="MeshErrors.Conflict"/> if the topic has a handler.</exception>
    IAsyncDisposable HandleBatch<T>(
        string topic, Func<IReadOnlyList<TopicMessage<T>>, CancellationToken, Task> handler, ReceiveOptions? options = null);

    /// <summary>Sends a request to one member and returns its reply. A request runs at most once in each handler's process.</summary>
    /// <param name="to">A name or an id selects that member. <see cref="To.Any"/> and a tag select the least loaded handler, with failover.</param>
    /// <param name="topic">The topic of the handler.</param>
    /// <param name="request">The value, of at most 1 MiB when serialized.</param>
    /// <param name="cancellationToken">Cancels the call and the handler.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.HandlerFailed"/>: the handler threw; <see cref="MeshErrors.OutcomeUnknown"/>: no reply came, and the request may have
    /// run. It did not run after <see cref="MeshErrors.NoHandler"/>, <see cref="MeshErrors.UnknownPeer"/>, <see cref="MeshErrors.AmbiguousName"/>,
    /// <see cref="MeshErrors.PeerUnreachable"/>, <see cref="MeshErrors.Busy"/> or <see cref="MeshErrors.HomeAway"/>.
    /// </exception>
    /// <example>
    /// <code>
    /// string greeting = await mesh.AskAsync&lt;string&gt;(To.Name("office"), "greet", "anna");
    /// </code>
    /// </example>
    Task<TReply> AskAsync<TReply>(To to, string topic, object? request, CancellationToken cancellationToken = default) =>
        AskAsync<TReply>(to, topic, request, CallOptions.Default, cancellationToken);

    /// <inheritdoc cref="AskAsync{TReply}(To, string, object?, CancellationToken)" />
    async Task<TReply> AskAsync<TReply>(To to, string topic, object? request, CallOptions options, CancellationToken cancellationToken = default) =>
        (await AskOneAsync<TReply>(to, topic, request, options, cancellationToken)).Value;

    /// <summary>Like <see cref="AskAsync{TReply}(To, string, object?, CancellationToken)"/>, but also returns which member replied.</summary>
    Task<MemberReply<TReply>> AskOneAsync<TReply>(
        To to, string topic, object? request, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sends a request to every matching member that handles the topic, and yields one outcome for each as it becomes known.</summary>
    /// <remarks>
    /// The enumeration ends when all have replied, or at the deadline. A member that fails, does not reply, or withdraws its handler
    /// meanwhile yields a <see cref="MemberReply{T}.Error"/>. Leaving the loop early cancels the remaining handlers. The call first waits until this
    /// peer knows every reachable member, and fails with <c>not_connected</c> if that takes three quarters of the timeout.
    /// An offline member yields no outcome, unless you set <c>IncludeAbsent</c>. Without a roster, neither does one that this peer has never seen.
    /// </remarks>
    IAsyncEnumerable<MemberReply<TReply>> AskAllAsync<TReply>(To to, string topic, object? request, CancellationToken cancellationToken = default) =>
        AskAllAsync<TReply>(to, topic, request, CallOptions.Default, cancellationToken);

    /// <inheritdoc cref="AskAllAsync{TReply}(To, string, object?, CancellationToken)" />
    IAsyncEnumerable<MemberReply<TReply>> AskAllAsync<TReply>(
        To to, string topic, object? request, CallOptions options, CancellationToken cancellationToken = default);
}
