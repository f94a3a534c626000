namespace PeerPigeon.Actors;

/// <summary>Options for publishing, asking and enqueueing.</summary>
public sealed record CallOptions
{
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
    /// Whether the call is sent in the public global network during a fallback. By default it fails with <see cref="MeshErrors.HomeAway"/>.
    /// </summary>
    public bool InGlobal { get; init; }

    /// <summary>
    /// Whether enqueueing accepts and remembers a new id for the addressee's name. By default it fails with <see cref="MeshErrors.NameChanged"/>.
    /// </summary>
    public bool AcceptChangedId { get; init; }

    /// <summary>The serializer of the value and the reply. The default is <see cref="MeshOptions.Serializer"/>.</summary>
    public PayloadSerializer? Serializer { get; init; }
}

/// <summary>Options for a subscription or a request handler.</summary>
public sealed record ReceiveOptions
{
    /// <summary>The default options.</summary>
    public static ReceiveOptions Default { get; } = new();

    /// <summary>
    /// How many messages may wait, in addition to the limit of <c>messaging.receive-bytes</c>. Beyond it, a subscription skips its oldest message,
    /// and a handler refuses requests with <see cref="MeshErrors.Busy"/>. The default is 65,536.
    /// </summary>
    public int Capacity { get; init => field = Positive(value, nameof(Capacity)); } = 65_536;

    /// <summary>How many requests a handler runs at once. The default is 64.</summary>
    public int MaxConcurrency { get; init => field = Positive(value, nameof(MaxConcurrency)); } = 64;

    /// <summary>
    /// Whether durable messages are delivered here. Each goes to one receiver, so a monitor should not take them. The default is true.
    /// </summary>
    public bool AcceptDurable { get; init; } = true;

    /// <summary>Whether any peer in the global network can reach the subscription or handler during a fallback. The default is false.</summary>
    public bool InGlobal { get; init; }

    /// <summary>The serializer of the values and the replies. The default is <see cref="MeshOptions.Serializer"/>.</summary>
    public PayloadSerializer? Serializer { get; init; }

    private static int Positive(int value, string name) =>
        value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), value, $"{name} must be at least 1");
}
