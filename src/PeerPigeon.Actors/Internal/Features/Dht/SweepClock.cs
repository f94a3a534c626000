using PeerPigeon.Core;

namespace PeerPigeon.Actors.Internal.Features.Dht;

/// <summary>The time up to which expired records are erased. A clock that is briefly ahead must only hide them.</summary>
/// <remarks>
/// It begins at a time that the stored records prove, and advances with the running time. It follows a later wall clock only after a day.
/// </remarks>
internal sealed class SweepClock
{
    private static readonly TimeSpan MaxStep = TimeSpan.FromMinutes(1), Steady = TimeSpan.FromDays(1);

    private DateTimeOffset _origin;      // the time at which the monotonic clock was zero
    private TimeSpan _agreedAt;

    public SweepClock(IReadOnlyList<ProvenRecord> stored, DateTimeOffset now, TimeSpan monotonic)
    {
        long start = stored.Count == 0 ? long.MaxValue : ProvenTime(stored);
        _origin = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(start, 0, Math.Max(now.ToUnixTimeMilliseconds(), 0))) - monotonic;
        _agreedAt = monotonic;
    }

    public DateTimeOffset Confirm(DateTimeOffset now, TimeSpan monotonic)
    {
        if (now - monotonic - _origin <= MaxStep || monotonic - _agreedAt >= Steady)
            (_origin, _agreedAt) = (now - monotonic, monotonic);
        return _origin + monotonic;
    }

    // The newest records may have been written with a clock that was ahead. One that is a day older was either written before that clock was set,
    // or shows that it has run for a day, so that all records from before have expired anyway.
    private static long ProvenTime(IReadOnlyList<ProvenRecord> stored)
    {
        long[] times = [.. stored.Select(held => held.Record.Timestamp)];
        long limit = times.Max() - (long)Steady.TotalMilliseconds;
        return times.Where(time => time <= limit).DefaultIfEmpty(times.Min()).Max();
    }
}
