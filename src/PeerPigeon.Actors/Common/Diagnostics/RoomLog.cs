using Akka.Event;

namespace PeerPigeon.Actors.Common;

/// <summary>The log of a room's actor. <see cref="LogLine"/> adds the room's name to each event, because a process can have hundreds.</summary>
internal sealed class RoomLog(ILoggingAdapter log, string room) : ILoggingAdapter
{
    public string Room => room;

    /// <summary>Akka.NET adds context properties only to its own adapters.</summary>
    public ILoggingAdapter Inner => log;

    public ILogMessageFormatter Formatter => log.Formatter;

    public bool IsDebugEnabled => log.IsDebugEnabled;

    public bool IsInfoEnabled => log.IsInfoEnabled;

    public bool IsWarningEnabled => log.IsWarningEnabled;

    public bool IsErrorEnabled => log.IsErrorEnabled;

    /// <summary>Returns the log itself for a declared mesh, whose room is null.</summary>
    public static ILoggingAdapter Wrap(ILoggingAdapter log, string? room) => room is null ? log : new RoomLog(log, room);

    public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

    public void Log(LogLevel logLevel, Exception cause, string format) => log.Log(logLevel, cause, format);

    public void Log(LogLevel logLevel, Exception cause, LogMessage message) => log.Log(logLevel, cause, message);
}
