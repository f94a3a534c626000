namespace PeerPigeon.WebRtc;

/// <summary>
/// What all associations of a peer have in flight and deliver. They usually share its line, and on a slow line even their smallest windows add
/// up to a long queue, which each of them would otherwise take for a competing flow or for loss.
/// </summary>
/// <remarks>It is thread-safe. Times are microseconds on a common clock, and rates are bytes per microsecond.</remarks>
internal sealed class LineLoad
{
    // Long enough that neither the burst of a token bucket nor acknowledgements that arrive together pass for the rate of the line.
    private const long Interval = 500_000;
    private const long Period = 30_000_000;
    private const int LeastMeasuredBytes = 4_000;

    // An association counts with about its initial window at most. That is all it holds on a slow line, and more may be on another path.
    private const int MaxCountedBytes = 12_000;

    // The payload of 256 kbit/s. A peer that has sent little does not know its line, and would otherwise assume an endless queue.
    private const double LeastAssumedRate = 0.028;
    private const long LongQueueMemory = 2_000_000;

    private readonly Lock _gate = new();
    private long _inFlight;
    private long _longQueueUntil;
    private long _intervalBegan;
    private long _periodEnd;

    // Bytes per interval. Readers take no lock.
    private long _periodBest;
    private long _previous;
    private long _current;
    private long _best;

    // After a pause of the receiver, one interval also gets the acknowledgements of the one before. It counts fully only if that one agrees.
    private static long WithoutBurst(long bytes) => Math.Max(bytes / 2, bytes - (2 * MaxCountedBytes));

    private void OnDelivered(long now, int bytes)
    {
        lock (_gate)
        {
            if (now - _intervalBegan >= Interval)
            {
                long confirmed = Math.Max(WithoutBurst(_current), Math.Min(_previous, _current));
                _periodBest = Math.Max(_periodBest, confirmed);
                Volatile.Write(ref _best, Math.Max(_best, confirmed));
                _previous = _current * Interval / (now - _intervalBegan);
                _intervalBegan = now;
                _current = 0;
                if (now >= _periodEnd)
                {
                    _best = _periodBest;
                    _periodBest = 0;
                    _periodEnd = now + Period;
                }
            }

            Volatile.Write(ref _current, _current + bytes);
        }
    }

    /// <summary>One association's part of the load. Only its thread may use it.</summary>
    public sealed class Share(LineLoad load)
    {
        private int _counted;

        /// <summary>The highest recent rate of all associations.</summary>
        public double TotalRate => RateOf(WithoutBurst(Volatile.Read(ref load._current)));

        /// <summary>At least <see cref="TotalRate"/>. It follows slow start more quickly, and is therefore too high briefly after a burst.</summary>
        public double PeakRate => RateOf(Math.Max(Volatile.Read(ref load._previous), Volatile.Read(ref load._current)));

        /// <summary>Whether the associations have sent more than a few small messages during a whole interval.</summary>
        public bool IsRateMeasured => Volatile.Read(ref load._best) >= LeastMeasuredBytes;

        /// <summary>How long a packet may have to wait behind those that the other associations have in flight.</summary>
        public long OtherDelay => DelayOf(Volatile.Read(ref load._inFlight) - _counted);

        public long DelayOf(long bytes) => bytes == 0 ? 0 : (long)(bytes / Math.Max(LeastAssumedRate, TotalRate));

        public void SetInFlight(int bytes)
        {
            int counted = Math.Min(bytes, MaxCountedBytes);
            if (counted != _counted)
                Interlocked.Add(ref load._inFlight, counted - _counted);
            _counted = counted;
        }

        public void OnDelivered(long now, int bytes) => load.OnDelivered(now, bytes);

        public void OnLongQueue(long now) => Volatile.Write(ref load._longQueueUntil, now + LongQueueMemory);

        /// <summary>Whether any association has just met a long queue, so that another should start carefully.</summary>
        public bool HadLongQueue(long now) => now < Volatile.Read(ref load._longQueueUntil);

        private double RateOf(long latestBytes) => Math.Max(1, Math.Max(Volatile.Read(ref load._best), latestBytes)) / (double)Interval;
    }
}
