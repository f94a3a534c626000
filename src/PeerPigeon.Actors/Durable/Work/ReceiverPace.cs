namespace PeerPigeon.Actors.Durable;

/// <summary>Measures how many jobs a receiver finishes in a moment. Only so many are sent ahead of its slots.</summary>
internal sealed class ReceiverPace
{
    private const int PeriodMilliseconds = 20, MinPrefetch = 16;

    private long _periodEnd;
    private int _current, _previous;

    /// <param name="startedAt">When the run began, in <see cref="QueueContext.Steady"/> time.</param>
    /// <param name="now">When it has ended.</param>
    public void OnFinished(long startedAt, long now)
    {
        Advance(now);

        // Slow runs that end together say nothing about the next ones.
        if (now - startedAt <= PeriodMilliseconds)
            _current++;
    }

    public int PrefetchAt(long now)
    {
        Advance(now);
        int finished = Math.Max(_current, _previous);
        return finished < MinPrefetch ? 0 : Math.Min(finished, ReceiverTerms.MaxPrefetch);
    }

    private void Advance(long now)
    {
        if (now < _periodEnd)
            return;
        _previous = now < _periodEnd + PeriodMilliseconds ? _current : 0;
        _current = 0;
        _periodEnd = now + PeriodMilliseconds;
    }
}
