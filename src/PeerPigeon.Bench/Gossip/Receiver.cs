using System.Diagnostics;

namespace PeerPigeon.Bench.Gossip;

/// <summary>What one peer hears of the messages, each of which it should hear once.</summary>
internal sealed class Receiver
{
    private readonly Lock _gate = new();
    private readonly HashSet<int> _heard = [];
    private List<double>? _millis;

    /// <summary>Different messages so far.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _heard.Count;
        }
    }

    /// <summary>Messages that came again.</summary>
    public int Doubled { get; private set; }

    /// <summary>It wrote the line of a message.</summary>
    public void Take(string line)
    {
        long now = Stopwatch.GetTimestamp();
        NumberedMessage message = NumberedMessage.Of(line);
        lock (_gate)
        {
            if (!_heard.Add(message.Number))
                Doubled++;
            _millis?.Add(Stopwatch.GetElapsedTime(message.SentAt, now).TotalMilliseconds);
        }
    }

    /// <summary>From now on latencies are kept.</summary>
    public void Begin()
    {
        lock (_gate)
            _millis = [];
    }

    /// <summary>The milliseconds that each message took which came since <see cref="Begin"/>.</summary>
    public IReadOnlyList<double> End()
    {
        lock (_gate)
        {
            List<double> millis = _millis!;
            _millis = null;
            return millis;
        }
    }
}
