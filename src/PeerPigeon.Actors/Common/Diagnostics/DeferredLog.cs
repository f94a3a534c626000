using System.Collections.Concurrent;
using Akka.Event;

namespace PeerPigeon.Actors.Common;

/// <summary>Keeps events until the mesh runs and has a log. Its users bound the queue, by logging each event once. Thread-safe.</summary>
internal sealed class DeferredLog
{
    private readonly ConcurrentQueue<(LogLine Line, object[] Arguments)> _unwritten = [];
    private volatile ILoggingAdapter? _log;

    public void Add(LogLine line, params object[] arguments)
    {
        _unwritten.Enqueue((line, arguments));
        if (_log is { } log)
            WriteTo(log);
    }

    /// <summary>Sets the log, and writes the earlier events to it.</summary>
    public void WriteTo(ILoggingAdapter log)
    {
        _log = log;
        while (_unwritten.TryDequeue(out (LogLine Line, object[] Arguments) entry))
            entry.Line.To(log, entry.Arguments);
    }
}
