using System.Diagnostics;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A message or request that arrived on a topic.</summary>
/// <param name="Topic">The topic that the sender named. It has no wildcards.</param>
/// <param name="Value">The deserialized value.</param>
/// <param name="From">The sender. Its id is always authenticated.</param>
/// <param name="NetworkName">The network in which the message arrived.</param>
public sealed record TopicMessage<T>(string Topic, T Value, PeerId From, NetworkName NetworkName)
{
    /// <summary>The name that the sender claims, or null if it has none. In a managed network it is proven.</summary>
    public string? FromName { get; init; }

    /// <summary>In a managed network, the sender's roles.</summary>
    public IReadOnlyList<string> FromRoles { get; init; } = [];

    /// <summary>If a web page has sent it through a gateway, the page's user, which is empty if it has no name; otherwise null.</summary>
    /// <remarks>The page cannot set it. The member in <see cref="From"/> vouches for it.</remarks>
    public string? User { get; init; }

    /// <summary>The sender's <see cref="CallOptions.Headers"/>.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = MessageHeaders.None;

    /// <summary>
    /// How many messages the subscription has lost since its previous one: because it or its connection fell behind, because the publisher could
    /// not reach it or did not know it yet, or because they could not be deserialized.
    /// </summary>
    public long Missed { get; init; }

    /// <summary>For a request, the time from the start of the handler to the caller's deadline; otherwise null.</summary>
    public TimeSpan? TimeLeft { get; init; }

    /// <summary>For a durable message, its id, which is the same in every redelivery; otherwise null.</summary>
    public string? MessageId { get; init; }

    /// <summary>For an event that was sent to <see cref="To.Subscribers"/>, the subscriber for which it is delivered; otherwise null.</summary>
    /// <remarks>All subscribers see the same <see cref="MessageId"/>, so store this with it to recognize a repetition.</remarks>
    public string? Subscriber { get; init; }

    /// <summary>For a durable message, the number of this delivery attempt, starting at 1; otherwise 0.</summary>
    public int Attempt { get; init; }

    /// <summary>For a durable message, the sender's <see cref="CallOptions.DeduplicationKey"/>, which is unique only for that sender.</summary>
    /// <remarks>It is null if the sender gave none.</remarks>
    public string? DeduplicationKey { get; init; }

    /// <summary>For a durable message, when it was first enqueued or saved in a database's outbox, on the sender's clock; otherwise null.</summary>
    /// <remarks>A retry keeps it. It can be too late after the sender's clock was set back.</remarks>
    public DateTimeOffset? CreatedAt
    {
        get => field ?? (MessageId is not null && DurableId.Parse(MessageId) is { } id ? DateTimeOffset.FromUnixTimeMilliseconds(id.Sequence) : null);
        init;
    }

    /// <summary>Whether it is a past event, which <see cref="IMeshQueue.ReplayAsync"/> has sent again.</summary>
    public bool IsReplay => ReplayRound is not null;

    /// <summary>Null unless it is replayed. It is empty if an inbox should skip what it has booked, and otherwise names the replay.</summary>
    internal string? ReplayRound { get; init; }

    internal DeliveryHandle Handle { get; init; }

    /// <summary>Starts a span that continues the sender's trace, with its baggage. An actor needs this, as a mailbox carries no context.</summary>
    /// <param name="source">The application's source.</param>
    /// <param name="name">The name of the span.</param>
    /// <returns>The span, which is now <see cref="Activity.Current"/>, or null if no listener samples it.</returns>
    public Activity? StartActivity(ActivitySource source, string name)
    {
        ArgumentNullException.ThrowIfNull(source);
        Activity? span = source.StartActivity(name, ActivityKind.Internal, Handle.Span?.Context ?? default);
        foreach ((string key, string? value) in Handle.Span?.Baggage.Reverse() ?? [])
            span?.SetBaggage(key, value);
        return span;
    }

    /// <summary>Rejects a durable message for good. It takes effect when the handler returns, or the loop asks for the next message.</summary>
    /// <remarks>A request fails with <see cref="MeshErrors.HandlerFailed"/>, and a published message is not affected.</remarks>
    /// <param name="reason">Is reported to the sender, which sees up to 512 characters.</param>
    public void Reject(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        Handle.Set(new Decline(DeclineKind.Rejected, reason));
    }

    /// <summary>Asks for another delivery of a durable message after a delay. It takes effect like <see cref="Reject"/>.</summary>
    /// <remarks>The attempt counts against an attempt limit. Later messages on the topic wait, except in a work queue.</remarks>
    /// <param name="delay">Up to 365 days.</param>
    public void RetryAfter(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay, DurableId.MaxLifetime);
        Handle.Set(new Decline(DeclineKind.Postponed, FailureReasons.Postponed, delay));
    }

    internal TopicMessage<T> In(Activity? span) => span is null ? this : this with { Handle = Handle with { Span = span } };
}

/// <summary>The outcome of a request at one member: a value or an error.</summary>
public sealed class MemberReply<T>
{
    private readonly T _value;

    /// <summary>Creates an outcome. The value is ignored if there is an error.</summary>
    public MemberReply(PeerId from, string? fromName, T value, MeshException? error = null)
    {
        From = from;
        FromName = fromName;
        _value = value;
        Error = error;
    }

    /// <summary>The member that was asked.</summary>
    public PeerId From { get; }

    /// <summary>The name that the member claims, or null.</summary>
    public string? FromName { get; }

    /// <summary>Why there is no value, or null if the member replied.</summary>
    public MeshException? Error { get; }

    /// <summary>The member's reply.</summary>
    /// <exception cref="MeshException">The member did not reply; check <see cref="Error"/> first.</exception>
    public T Value => Error is null ? _value : throw Error;
}
