using System.Diagnostics;

namespace PeerPigeon.Bench.Gossip;

/// <summary>Counts the messages that one peer receives, detects duplicates, and samples latency.</summary>
internal sealed class Receiver
{
    private readonly Lock _gate = new();
    private readonly HashSet<int> _received = [];
    private List<double>? _millis;

    /// <summary>The number of distinct messages received.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _received.Count;
        }
    }

    /// <summary>The number of duplicate deliveries.</summary>
    public int Duplicates { get; private set; }

    /// <summary>Records a <c>message</c> event from the peer's output.</summary>
    public void OnMessage(string line)
    {
        long now = Stopwatch.GetTimestamp();
        NumberedMessage message = NumberedMessage.Of(line);
        lock (_gate)
        {
            if (!_received.Add(message.Number))
                Duplicates++;
            _millis?.Add(Stopwatch.GetElapsedTime(message.SentAt, now).TotalMilliseconds);
        }
    }

    /// <summary>Starts recording latencies.</summary>
    public void Begin()
    {
        lock (_gate)
            _millis = [];
    }

    /// <summary>Stops recording, and returns the latency in milliseconds of each message since <see cref="Begin"/>.</summary>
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
