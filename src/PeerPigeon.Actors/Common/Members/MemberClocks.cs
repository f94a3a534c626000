using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The wall clocks of some other members, by which a peer judges its own. One actor writes it, and any thread may read it.</summary>
/// <remarks>They are kept relative to monotonic time, so that a correction of this peer's clock shows at once.</remarks>
/// <param name="capacity">How many members count; they are those that have reported most recently.</param>
internal sealed class MemberClocks(int capacity)
{
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(2);

    private volatile ImmutableList<(PeerIdentity Member, RunningDate Date)> _readings = [];

    public int Count => _readings.Count;

    /// <param name="time">Its recent clock reading, in Unix milliseconds.</param>
    public void Add(PeerId member, long time, IMeshClock clock)
    {
        var date = RunningDate.Of(Math.Clamp(time, 0, JsonNumber.MaxSafeInteger), clock.Now);
        _readings = [.. _readings.Where(one => one.Member != member).TakeLast(capacity - 1), (member, date)];
    }

    /// <summary>What their clocks show now, in Unix milliseconds.</summary>
    public IEnumerable<long> Read(IMeshClock clock)
    {
        MonotonicTime now = clock.Now;
        return _readings.Select(one => one.Date.At(now));
    }

    /// <summary>The time that the clocks of most members have reached, in Unix milliseconds; null if none is known.</summary>
    public long? FindReachedTime(IMeshClock clock) => LowerMedian([.. Read(clock).Order()]);

    /// <summary>How many seconds this peer's clock is ahead, if it differs from those of most members; otherwise null.</summary>
    public double? FindOwnOffset(IMeshClock clock)
    {
        long own = clock.UnixTime;
        long median = LowerMedian([.. Read(clock).Select(other => own - other).OrderBy(Math.Abs)]) ?? 0;
        return Math.Abs(median) >= Tolerance.TotalMilliseconds ? median / 1000.0 : null;
    }

    private static long? LowerMedian(long[] sorted) => sorted.Length == 0 ? null : sorted[(sorted.Length - 1) / 2];
}
