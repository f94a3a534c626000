using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Feed;

/// <summary>Kinds of lines in the log.</summary>
internal enum LogKind
{
    Status,
    Network,
    Link,
    Member,
    Message,
    Data,
    Error,
}

/// <summary>One line of the log.</summary>
internal sealed record LogEntry(long Number, DateTimeOffset At, LogKind Kind, string Text)
{
    public PeerId? Peer { get; init; }

    public string? Keyword { get; init; }
}

/// <summary>A change of network, for the time line.</summary>
internal sealed record NetworkChange(DateTimeOffset At, NetworkName Network, bool IsFallback, string Why);

/// <summary>A member that left or failed.</summary>
internal sealed record Departure(MemberLeft Member, DateTimeOffset At);

/// <summary>One second of the sparklines.</summary>
/// <param name="Links">Open links.</param>
/// <param name="Messages">Messages received in that second.</param>
internal readonly record struct Sample(int Links, int Messages);

/// <summary>The delivery state of a chat message.</summary>
internal enum ChatDelivery
{
    Received,
    Sending,
    Sent,
    Confirmed,
    Acknowledged,
    Failed,
}

/// <summary>A sent or received chat message.</summary>
internal sealed record ChatLine(long Number, DateTimeOffset At, PeerId From, PeerId? To, string Text, NetworkName Network)
{
    public bool IsOwn { get; init; }

    /// <summary>Whether the text is only the beginning. <see cref="MeshFeed.LongTexts"/> may have the rest.</summary>
    public bool IsClipped { get; init; }

    /// <summary>The sender's name when the message arrived.</summary>
    public string? FromName { get; init; }

    public int Hops { get; init; }

    public bool Encrypted { get; init; }

    public bool Verified { get; init; }

    public ChatDelivery Delivery { get; init; }

    /// <summary>The delivery status as display text.</summary>
    public string Note { get; init; } = "";
}
