namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>A line with a rate and a drop-tail buffer that several flows share, in virtual time. Times are microseconds.</summary>
internal sealed class Bottleneck(int seed, double mbit, int rttMs, int bufferMs)
{
    public const long Second = 1_000_000;

    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly List<long> _queueDelays = [];
    private long _order;
    private long _busyUntil;
    private long _lastReturn;
    private long _wander;
    private long _measuredFrom;
    private long _packets;
    private long _drops;

    public SplitMix Random { get; } = new((ulong)seed);

    public long Now { get; private set; } = Second;

    public long RoundTrip { get; set; } = rttMs * 1_000L;

    /// <summary>The share of packets that is lost at random, in each direction.</summary>
    public double Loss { get; init; }

    /// <summary>The longest random delay on the return path. It keeps flows from locking into phase, and does not reorder.</summary>
    public long Jitter { get; init; } = 500;

    /// <summary>The size of a token bucket: after a pause, this many bytes pass without delay.</summary>
    public int BurstBytes { get; init; }

    /// <summary>The bytes that have passed the buffer, with headers and duplicates.</summary>
    public long BytesCarried { get; private set; }

    /// <summary>The share of packets that the buffer dropped during the last measurement.</summary>
    public double DropRate => _drops / (double)_packets;

    /// <summary>The median time in the buffer during the last measurement, in milliseconds.</summary>
    public double MedianQueueMs => _queueDelays.Order().ElementAt(_queueDelays.Count / 2) / 1_000.0;

    /// <summary>The 95th percentile of the time in the buffer during the last measurement, in milliseconds.</summary>
    public double HighQueueMs => _queueDelays.Order().ElementAt(_queueDelays.Count * 95 / 100) / 1_000.0;

    /// <summary>The longest time in the buffer during the last measurement, in milliseconds.</summary>
    public double LongestQueueMs => _queueDelays.Max() / 1_000.0;

    private long QueueDelay => Math.Max(0, _busyUntil - Now);

    public void At(long time, Action action) => _events.Enqueue(action, (Math.Max(Now, time), _order++));

    /// <summary>Sends a packet through the buffer.</summary>
    /// <param name="bytes">Its size on the line.</param>
    /// <param name="arrival">When it arrives, or would have arrived.</param>
    /// <returns>False if it is lost.</returns>
    public bool TryForward(int bytes, out long arrival)
    {
        arrival = Now + QueueDelay + (RoundTrip / 2);
        if (Random.NextDouble() < Loss)
            return false;
        _packets++;
        if (QueueDelay > bufferMs * 1_000L)
        {
            _drops++;
            return false;
        }

        BytesCarried += bytes;
        _busyUntil = Math.Max(_busyUntil, Now - (long)(BurstBytes * 8 / mbit)) + (long)(bytes * 8 / mbit);
        arrival = Now + QueueDelay + (RoundTrip / 2);
        return true;
    }

    /// <summary>When an acknowledgement that is sent now arrives. The return path is never full.</summary>
    public long ReturnTime() => _lastReturn = Math.Max(_lastReturn, Now + (RoundTrip / 2) + _wander + Random.Next((int)Jitter));

    /// <summary>Holds acknowledgements back and then delivers them together, as a busy host does.</summary>
    public void Stall(int milliseconds) => _lastReturn = Math.Max(_lastReturn, Now + (RoundTrip / 2) + (milliseconds * 1_000L));

    /// <summary>From now on, adds a random delay to the return path that lasts up to <paramref name="holdMs"/> at a time, as on Wi-Fi.</summary>
    public void Wander(int delayMs, int holdMs)
    {
        _wander = Random.Next(delayMs * 1_000);
        At(Now + Random.Next(holdMs * 1_000), () => Wander(delayMs, holdMs));
    }

    public void Run(double seconds)
    {
        long end = Now + (long)(seconds * Second);
        while (_events.TryPeek(out Action? action, out (long At, long Order) due) && due.At <= end)
        {
            _events.Dequeue();
            Now = due.At;
            action();
        }

        Now = end;
    }

    /// <summary>Runs, and returns the share of the line's rate that each flow delivered meanwhile.</summary>
    public double[] Measure(int seconds, params IFlow[] flows)
    {
        long[] before = [.. flows.Select(flow => flow.Delivered)];
        (_measuredFrom, _packets, _drops) = (Now, 0, 0);
        _queueDelays.Clear();
        while (Now < _measuredFrom + (seconds * Second))
        {
            Run(0.01);
            _queueDelays.Add(QueueDelay);
        }

        return [.. flows.Select((flow, i) => (flow.Delivered - before[i]) * 8 / mbit / (Now - _measuredFrom))];
    }
}

/// <summary>A sender and its receiver on a <see cref="Bottleneck"/>.</summary>
internal interface IFlow
{
    /// <summary>Payload bytes that have arrived.</summary>
    long Delivered { get; }
}
