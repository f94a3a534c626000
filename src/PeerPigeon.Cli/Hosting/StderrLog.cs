using Microsoft.Extensions.Logging;

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// A logger provider that writes one line per entry to standard error: level, component and message. Exceptions appear without a stack trace.
/// </summary>
internal sealed class StderrLog : ILoggerProvider
{
    private readonly TextWriter _error;
    private readonly LogLevel _minLevel;

    public StderrLog(TextWriter error, bool verbose)
    {
        _error = error;
        _minLevel = verbose ? LogLevel.Debug : LogLevel.Warning;
    }

    /// <summary>Replaces the logger providers of a host with this one.</summary>
    public void Configure(ILoggingBuilder logging)
    {
        logging.ClearProviders().SetMinimumLevel(_minLevel).AddProvider(this);
        Telemetry.Configure(logging);

        // Suppress the host's startup errors, which the program reports in one line.
        if (_minLevel > LogLevel.Debug)
        {
            logging
                .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
                .AddFilter("Akka.Hosting.AkkaHostedService", level => level >= _minLevel && level != LogLevel.Critical);
        }
    }

    public ILogger CreateLogger(string categoryName) => new Logger(_error, categoryName[(categoryName.LastIndexOf('.') + 1)..], _minLevel);

    public void Dispose()
    {
    }

    /// <summary>Formats one log line.</summary>
    public static string Line(LogLevel level, string part, string message, Exception? fault) =>
        Printable.Of($"{Name(level)} {part}: {message}{(fault is null ? "" : $" ({fault.GetType().Name}: {fault.Message})")}");

    private static string Name(LogLevel level) => level switch
    {
        LogLevel.Trace or LogLevel.Debug => "debug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warning",
        _ => "error",
    };

    private sealed class Logger(TextWriter error, string part, LogLevel minLevel) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= minLevel && logLevel != LogLevel.None;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            error.WriteLine(Line(logLevel, part, formatter(state, exception), exception));
        }
    }
}
