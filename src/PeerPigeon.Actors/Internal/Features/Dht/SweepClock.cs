using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>The time up to which expired records are erased. A clock that is briefly ahead must only hide them.</summary>
/// <remarks>It begins at the newest stored record, and advances with the running time. It follows a later wall clock only after a day.</remarks>
internal sealed class SweepClock
{
    private static readonly TimeSpan MaxStep = TimeSpan.FromMinutes(1), Steady = TimeSpan.FromDays(1);

    private DateTimeOffset _origin;      // the time at which the monotonic clock was zero
    private TimeSpan _agreedAt;

    public SweepClock(IReadOnlyList<ProvenRecord> stored, DateTimeOffset now, TimeSpan monotonic)
    {
        long newest = stored.Count == 0 ? long.MaxValue : stored.Max(held => held.Record.Timestamp);
        _origin = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(newest, 0, Math.Max(now.ToUnixTimeMilliseconds(), 0))) - monotonic;
        _agreedAt = monotonic;
    }

    public DateTimeOffset Confirm(DateTimeOffset now, TimeSpan monotonic)
    {
        if (now - monotonic - _origin <= MaxStep || monotonic - _agreedAt >= Steady)
            (_origin, _agreedAt) = (now - monotonic, monotonic);
        return _origin + monotonic;
    }
}
