using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Hub.Tests;

/// <summary>Records every log line with its structured values.</summary>
internal sealed class LogLines : ILoggerProvider, ILogger
{
    public ConcurrentQueue<string> All { get; } = [];

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull
    {
        All.Enqueue($"{state}");
        return null;
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        All.Enqueue($"{formatter(state, exception)} {exception}");
        if (state is IEnumerable<KeyValuePair<string, object?>> values)
            All.Enqueue(string.Join(' ', values.Select(value => $"{value.Value}")));
    }

    public void Dispose()
    {
    }
}
