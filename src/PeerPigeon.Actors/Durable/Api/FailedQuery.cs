using PeerPigeon.Actors.Common;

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
}
