using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>One Server-Sent Event with its id.</summary>
/// <param name="Id">The value that a client sends as <c>Last-Event-ID</c> to resume after this event; empty if it has none.</param>
/// <param name="Line">The event, one JSON object.</param>
internal sealed record NumberedLine(string Id, string Line);

/// <summary>A buffer of one peer's recent events, numbered so that a client that reconnects can resume without losing any.</summary>
/// <remarks>Events are buffered only while a client is connected, and for <see cref="Linger"/> afterwards, so an unused API costs nothing.</remarks>
internal sealed class EventHistory : IDisposable
{
    /// <summary>Events held, 1024. Raising it lets clients stay away for longer, at the cost of memory.</summary>
    public const int MaxEvents = 1024;

    /// <summary>Characters of all events held, 4 million; the last one is held in any case.</summary>
    public const int MaxChars = 4_194_304;

    /// <summary>How long buffering continues after the last client disconnects.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromMinutes(2);

    private readonly MeshEventLines _events;
    private readonly Func<JObject> _status;
    private readonly TimeProvider _time;
    private readonly ITimer _idle;
    private readonly Lock _gate = new();
    private readonly List<Action<NumberedLine>> _readers = [];
    private readonly Queue<NumberedLine> _held = new();
    private long _chars;
    private long _last;
    private string? _run;
    private bool _disposed;

    /// <summary>Creates an empty history for one mesh.</summary>
    /// <param name="events">The source of the events.</param>
    /// <param name="status">The status with which a stream begins.</param>
    public EventHistory(MeshEventLines events, Func<JObject> status, TimeProvider time)
    {
        _events = events;
        _status = status;
        _time = time;
        _idle = time.CreateTimer(_ => StopIfIdle(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private long Oldest => _last - _held.Count + 1;

    /// <summary>Passes every later event to <paramref name="subscriber"/>, which must not block.</summary>
    /// <param name="lastEventId">The last event that the client received; null for a new client.</param>
    /// <param name="subscriber">Takes one event.</param>
    /// <returns>The events to send first: the status for a new client; the missed events; or, if some are lost, a <c>gap</c>, the rest and the
    /// status.</returns>
    public IReadOnlyList<NumberedLine> Subscribe(string? lastEventId, Action<NumberedLine> subscriber)
    {
        lock (_gate)
        {
            _idle.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            if (_run is null)
                Start();
            _readers.Add(subscriber);
            if (lastEventId is null)
                return [Status()];
            if (NumberOf(lastEventId) is not { } number || number > _last)
                return [Gap(lastEventId, missed: null, _last), Status()];
            return number >= Oldest - 1
                ? [.. After(number)]
                : [Gap(lastEventId, Oldest - 1 - number, Oldest - 1), .. _held, Status()];
        }
    }

    /// <summary>Removes a subscriber.</summary>
    public void Unsubscribe(Action<NumberedLine> subscriber)
    {
        lock (_gate)
        {
            _readers.Remove(subscriber);
            if (_readers.Count == 0 && !_disposed)
                _idle.Change(Linger, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Formats an error event for one client. It is not added to the history.</summary>
    public string Fault(MeshException fault) => _events.Of("error", ("code", fault.Code), ("message", fault.Message));

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            Stop();
        }

        _idle.Dispose();
    }

    // Numbering restarts with a new run prefix, so that ids of an earlier run are not mistaken for current ones.
    private void Start()
    {
        _run = _time.GetUtcNow().ToUnixTimeMilliseconds().ToString("x", CultureInfo.InvariantCulture);
        _last = 0;
        _events.Add(Take);
    }

    private void StopIfIdle()
    {
        lock (_gate)
        {
            if (_readers.Count == 0)
                Stop();
        }
    }

    private void Stop()
    {
        _events.Remove(Take);
        _held.Clear();
        _chars = 0;
        _run = null;
    }

    private void Take(string line)
    {
        // Replies to commands on standard input are not for HTTP clients.
        if (line.StartsWith("""{"event":"reply",""", StringComparison.Ordinal))
            return;
        lock (_gate)
        {
            if (_run is null)
                return;
            NumberedLine numbered = new(IdOf(++_last), line);
            _held.Enqueue(numbered);
            _chars += line.Length;
            while (_held.Count > MaxEvents || (_chars > MaxChars && _held.Count > 1))
                _chars -= _held.Dequeue().Line.Length;
            foreach (Action<NumberedLine> subscriber in _readers)
                subscriber(numbered);
        }
    }

    private IEnumerable<NumberedLine> After(long number) => _held.Skip((int)(number - Oldest + 1));

    private NumberedLine Status() => new(IdOf(_last), _events.Of("status", ("status", _status())));

    private NumberedLine Gap(string lastEventId, long? missed, long before) =>
        new(IdOf(before), _events.Of("gap", ("lastEventId", Printable.Brief(lastEventId)), ("missed", missed)));

    private string IdOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{_run}-{number}");

    private long? NumberOf(string id) =>
        id.Split('-') is [var run, var number]
            && run == _run && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? value : null;
}
