using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Akka.Event.LogLevel;
using RecordLevel = Microsoft.Extensions.Logging.LogLevel;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Converts Akka.NET log events to structured Microsoft.Extensions.Logging records with category, event id, template and named parameters.
/// </summary>
internal static class ActorLogRecord
{
    /// <summary>Writes one event. Its category is the class that logged it.</summary>
    public static void Write(ILoggerFactory loggers, LogEvent logged)
    {
        List<KeyValuePair<string, object?>> state = [new("LogSource", logged.LogSource)];
        if (logged.TryGetProperties(out IReadOnlyDictionary<string, object>? properties))
        {
            state.AddRange(properties!
                .Where(static property => property.Key is not (LogLine.IdProperty or LogLine.NameProperty))
                .Select(static property => KeyValuePair.Create(property.Key, Plain(property.Value))));
        }

        if (logged.Message is LogMessage { Format: var template })
            state.Add(new KeyValuePair<string, object?>("{OriginalFormat}", template));
        loggers.CreateLogger(logged.LogClass?.FullName ?? "Akka").Log(
            LevelOf(logged.LogLevel()), IdOf(logged), state, logged.Cause, (_, _) => $"{logged.Message}");
    }

    /// <summary>The id of a mesh's or a hub's event; 0 for other events.</summary>
    public static EventId IdOf(LogEvent logged)
    {
        if (!logged.TryGetProperties(out IReadOnlyDictionary<string, object>? properties))
            return default;
        return properties!.GetValueOrDefault(LogLine.IdProperty) is int id
            ? new EventId(id, properties!.GetValueOrDefault(LogLine.NameProperty) as string)
            : default;
    }

    public static RecordLevel LevelOf(LogLevel level) => level switch
    {
        LogLevel.DebugLevel => RecordLevel.Debug,
        LogLevel.InfoLevel => RecordLevel.Information,
        LogLevel.WarningLevel => RecordLevel.Warning,
        _ => RecordLevel.Error,
    };

    // Collectors take numbers as they are, and anything else as text.
    private static object? Plain(object? value) => value is int or long or double or bool or null ? value : value.ToString();
}
