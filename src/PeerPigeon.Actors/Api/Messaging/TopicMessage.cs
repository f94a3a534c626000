using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A message or request that arrived on a topic.</summary>
/// <param name="Topic">The topic that the sender named. It has no wildcards.</param>
/// <param name="Value">The deserialized value.</param>
/// <param name="From">The sender. Its id is always authenticated.</param>
/// <param name="NetworkName">The network in which the message arrived.</param>
public sealed record TopicMessage<T>(string Topic, T Value, PeerId From, NetworkName NetworkName)
{
    /// <summary>The name that the sender claims, or null if it has none.</summary>
    public string? FromName { get; init; }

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
}

/// <summary>The outcome of a request at one member: a value or an error.</summary>
public sealed class MemberReply<T>
{
    private readonly T _value;

    /// <summary>Creates an outcome. The value is ignored if there is an error.</summary>
    public MemberReply(PeerId from, string? fromName, T value, MeshException? error = null) =>
        (From, FromName, _value, Error) = (from, fromName, value, error);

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
