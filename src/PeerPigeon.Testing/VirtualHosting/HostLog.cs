using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace PeerPigeon.TestKit;

/// <summary>Publishes what a host logs in the world's event stream, where scenarios, kits and the console find it.</summary>
internal sealed class HostLog(EventStream world) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => new Logger(world, categoryName, LowestLevelOf(categoryName));

    public void Dispose()
    {
        // It holds nothing.
    }

    // The framework's entries would differ between two runs of a seed: some have real durations, and some come only once in a process.
    private static LogLevel LowestLevelOf(string category) => category switch
    {
        "Microsoft.EntityFrameworkCore.Database.Command" => LogLevel.None,
        _ when category.StartsWith("Microsoft.", StringComparison.Ordinal) => LogLevel.Error,
        _ => LogLevel.Information,
    };

    private sealed class Logger(EventStream world, string category, LogLevel lowest) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= lowest;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            string text = formatter(state, exception);
            world.Publish(logLevel switch
            {
                LogLevel.Information => new Info(exception, category, typeof(ILogger), text),
                LogLevel.Warning => new Warning(exception, category, typeof(ILogger), text),
                _ => (LogEvent)new Error(exception, category, typeof(ILogger), text),
            });
        }
    }
}
