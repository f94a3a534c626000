using Akka.Event;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors.Common;
using LogLevel = Akka.Event.LogLevel;

namespace PeerPigeon.Actors;

/// <summary>The definition of a log event at level information or above. Its number and name are stable even if the message text changes.</summary>
/// <param name="Id">Its number and name, unique among <see cref="MeshLog.All"/>.</param>
/// <param name="Level">The log level.</param>
/// <param name="Template">The message template, with a named placeholder for each argument.</param>
internal sealed record LogLine(EventId Id, LogLevel Level, string Template)
{
    /// <summary>The context properties that carry <see cref="Id"/>. Akka.NET passes them to every logger, and they need no placeholder.</summary>
    internal const string IdProperty = "EventId", NameProperty = "EventName";

    /// <summary>Logs the event if its level is enabled.</summary>
    /// <param name="cause">The exception, if any.</param>
    /// <param name="arguments">One for each placeholder, in order.</param>
    internal void To(ILoggingAdapter log, Exception? cause, params object?[] arguments)
    {
        if (!log.IsEnabled(Level))
            return;
        if (log is RoomLog roomLog)
            WithId(roomLog.Inner).Log(Level, cause, "[{Room}] " + Template, [roomLog.Room, .. arguments]);
        else
            WithId(log).Log(Level, cause, Template, arguments);
    }

    /// <inheritdoc cref="To(ILoggingAdapter, Exception?, object?[])" />
    internal void To(ILoggingAdapter log, params object?[] arguments) => To(log, cause: null, arguments);

    private ILoggingAdapter WithId(ILoggingAdapter log) => log.WithContext(IdProperty, Id.Id).WithContext(NameProperty, Id.Name);
}
