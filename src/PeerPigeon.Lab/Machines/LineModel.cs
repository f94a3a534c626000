namespace PeerPigeon.Lab.Machines;

/// <summary>Decides when each frame leaves one direction of a line. A frame waits in a queue, takes its time to send, and is then delayed.</summary>
internal sealed class LineModel(Random random)
{
    // The queue holds this much sending time, but always a short burst of full frames. Further frames are dropped, as in a modem.
    private const int MinQueueBytes = 8 * 1514;
    private static readonly TimeSpan QueueTime = TimeSpan.FromMilliseconds(250);

    private TimeSpan _busyUntil;
    private TimeSpan _lastArrival;

    /// <summary>Accepts a frame.</summary>
    /// <param name="now">The time on any monotonic clock.</param>
    /// <param name="line">The current properties of the line. A change does not affect the frames that it has already accepted.</param>
    /// <returns>When the frame arrives, which is never before its predecessor; null if it is lost.</returns>
    public TimeSpan? Send(TimeSpan now, int bytes, NetworkImpairment line)
    {
        if (random.NextDouble() < line.Loss)
            return null;
        TimeSpan sent = now;
        if (line.BitsPerSecond is { } rate)
        {
            TimeSpan backlog = Max(_busyUntil - now, TimeSpan.Zero);
            if (backlog >= Max(QueueTime, SendingTime(MinQueueBytes, rate)))
                return null;
            sent = now + backlog + SendingTime(bytes, rate);
        }

        _busyUntil = sent;
        TimeSpan delay = line.Delay + line.Jitter * (2 * random.NextDouble() - 1);
        _lastArrival = Max(_lastArrival, sent + delay);
        return _lastArrival;
    }

    private static TimeSpan SendingTime(int bytes, long bitsPerSecond) => TimeSpan.FromSeconds(8.0 * bytes / bitsPerSecond);

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
