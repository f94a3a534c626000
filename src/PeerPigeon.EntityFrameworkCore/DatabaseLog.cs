using Microsoft.Extensions.Logging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The log events of the outbox and the inbox.</summary>
internal static partial class DatabaseLog
{
    /// <summary>The outbox cannot use its database or its mesh. An error that lasts is logged once.</summary>
    /// <remarks>
    /// Follow the remedy in the error, or check that the database is up, has room and has the tables. The outbox keeps trying, and loses nothing.
    /// </remarks>
    [LoggerMessage(2200, LogLevel.Warning, "The outbox has failed, and tries again every {Delay}")]
    public static partial void OutboxFailed(this ILogger logger, Exception error, TimeSpan delay);

    /// <summary>The mesh refuses a message for now, for example because its addressee is unknown or the quota is full.</summary>
    /// <remarks>Follow the remedy in the error, or discard the message. Later messages to the addressee may wait behind it.</remarks>
    [LoggerMessage(2201, LogLevel.Warning, "Outbox message {Id} on '{Topic}' cannot be enqueued yet: {Error}")]
    public static partial void OutboxMessageDeferred(this ILogger logger, Guid id, string topic, string error);

    /// <summary>A message was rejected, is a dead letter, or has an invalid row. The row is kept.</summary>
    /// <remarks>Remove the cause, and call <c>MeshOutbox.RetryAsync</c> or <c>RetryAllAsync</c>. <c>DiscardAsync</c> gives it up.</remarks>
    [LoggerMessage(2202, LogLevel.Warning, "Outbox message {Id} on '{Topic}' has failed: {Error}")]
    public static partial void OutboxMessageFailed(this ILogger logger, Guid id, string topic, string error);

    /// <summary>A row was deleted because its message was discarded or cancelled.</summary>
    [LoggerMessage(2203, LogLevel.Information, "Outbox message {Id} on '{Topic}' was discarded")]
    public static partial void OutboxMessageDiscarded(this ILogger logger, Guid id, string topic);

    /// <summary>The outbox has rows that were saved in another home network, or with another network key.</summary>
    /// <remarks>Run an instance in that network, or discard them. They are never sent in this one.</remarks>
    [LoggerMessage(2204, LogLevel.Warning, "{Count} outbox messages belong to another network than '{Network}', and are not sent")]
    public static partial void OutboxOfOtherNetwork(this ILogger logger, int count, string network);

    /// <summary>The inbox cannot delete its old keys.</summary>
    /// <remarks>Check that the database is up, has room and has the tables. The keys are kept until the next attempt.</remarks>
    [LoggerMessage(2205, LogLevel.Warning, "The inbox cannot delete its old keys")]
    public static partial void InboxCleanupFailed(this ILogger logger, Exception error);

    /// <summary>A message has needed three attempts, and is still being delivered again.</summary>
    /// <remarks>Fix its receiver, or discard the message.</remarks>
    [LoggerMessage(2206, LogLevel.Warning, "Outbox message {Id} on '{Topic}' keeps failing at its receiver: {Error}")]
    public static partial void OutboxMessageFailing(this ILogger logger, Guid id, string topic, string error);

    /// <summary>The outbox has stopped sending, and could not tell the other instances.</summary>
    [LoggerMessage(2208, LogLevel.Information, "The outbox cannot release its lease, so another instance takes over only after {Timeout}")]
    public static partial void OutboxLeaseKept(this ILogger logger, Exception error, TimeSpan timeout);

    /// <summary>The outbox of a room cannot use its database or its mesh. An error that lasts is logged once.</summary>
    /// <remarks>Follow the remedy in the error, or check that the tenant's database is up and has the tables. The outbox loses nothing.</remarks>
    [LoggerMessage(2209, LogLevel.Warning, "The outbox of the room '{Room}' has failed, and tries again every {Delay}")]
    public static partial void RoomOutboxFailed(this ILogger logger, Exception error, string room, TimeSpan delay);

    /// <summary>The inbox cannot delete the old keys in the database of a room.</summary>
    /// <remarks>Check that the tenant's database is up, has room and has the tables. The keys are kept until the next attempt.</remarks>
    [LoggerMessage(2210, LogLevel.Warning, "The inbox of the room '{Room}' cannot delete its old keys")]
    public static partial void RoomInboxCleanupFailed(this ILogger logger, Exception error, string room);

    /// <summary>One task of the outbox fails, while it still sends new messages. An error that lasts is logged once.</summary>
    /// <remarks>Check the rights of the database's user, and the triggers and interceptors of the tables. The outbox loses nothing.</remarks>
    [LoggerMessage(2212, LogLevel.Warning, "The outbox cannot {Action}, and tries again every {Delay}")]
    public static partial void OutboxTaskFailed(this ILogger logger, Exception error, string action, TimeSpan delay);

    /// <summary>Every event of a replay has its outcome, or the replay was cancelled.</summary>
    [LoggerMessage(2213, LogLevel.Information, "The replay for the subscriber '{Subscriber}' has ended")]
    public static partial void ReplayEnded(this ILogger logger, string subscriber);

    /// <summary>A subscriber, or one of its topics, was deleted while events in the outbox waited for it.</summary>
    /// <remarks>If that was a mistake, start the subscriber again, and replay the events if the outbox keeps them.</remarks>
    [LoggerMessage(2214, LogLevel.Warning, "{Count} outbox events for the deleted subscriber '{Subscriber}' were discarded")]
    public static partial void OutboxEventsDiscarded(this ILogger logger, int count, string subscriber);
}
