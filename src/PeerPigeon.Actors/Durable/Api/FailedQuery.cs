using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Selects among the durable messages that are dead, rejected or expired, and whose content is kept.</summary>
public sealed record FailedQuery
{
    /// <inheritdoc cref="QueueQuery.To" />
    public To? To { get; init; }

    /// <summary>Selects incoming messages instead, by their sender, or with <see cref="Actors.To.All"/> from all senders.</summary>
    public To? From { get; init; }

    /// <summary>One of the three states. The default, null, selects all of them.</summary>
    public QueueState? State
    {
        get;
        init => field = value is null or QueueState.Dead or QueueState.Rejected or QueueState.Expired
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "State must be Dead, Rejected or Expired");
    }

    /// <summary>A topic or a pattern. The default, null, selects all topics.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadTopic"/>.</exception>
    public string? Topic { get; init => field = value is null ? null : Payloads.CheckTopic(value, allowsWildcards: true); }

    /// <inheritdoc cref="QueueQuery.Since" />
    public DateTimeOffset? Since { get; init; }

    /// <inheritdoc cref="QueueQuery.Until" />
    public DateTimeOffset? Until { get; init; }

    internal bool HasTimes => ToListQuery().HasTimes;

    /// <summary>A query for at least its messages.</summary>
    internal QueueQuery ToListQuery() => new() { To = To, From = From, State = State, Since = Since, Until = Until };

    /// <summary>Whether it selects a result of <see cref="ToListQuery"/>.</summary>
    internal bool Selects(QueuedMessage message) =>
        message is { HasContent: true, State: QueueState.Dead or QueueState.Rejected or QueueState.Expired }
        && (Topic is null || Topics.Matches(Topic, message.Topic));
}
