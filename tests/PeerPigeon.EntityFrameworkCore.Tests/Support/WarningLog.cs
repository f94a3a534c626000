using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Records the warnings and errors of a host.</summary>
public sealed class WarningLog : ConcurrentQueue<(int Id, string Text)>, ILoggerProvider, ILogger
{
    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
            Enqueue((eventId.Id, $"{formatter(state, exception)} {exception?.Message}"));
    }

    void IDisposable.Dispose()
    {
    }
}
