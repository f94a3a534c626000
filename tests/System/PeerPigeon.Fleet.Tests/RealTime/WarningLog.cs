using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Fleet.RealTime;

/// <summary>The warnings and errors of one run of a machine.</summary>
internal sealed class WarningLog(Action<string> written) : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = [];

    public IEnumerable<string> Lines => _lines;

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
            return;
        string line = $"{logLevel}: {formatter(state, exception)} {exception?.Message}";
        _lines.Enqueue(line);
        written(line);
    }

    public void Dispose()
    {
    }
}
