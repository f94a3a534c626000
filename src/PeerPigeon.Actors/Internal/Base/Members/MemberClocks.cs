using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Base.Members;

/// <summary>The wall clocks of some other members, by which a peer judges its own. One actor writes it, and any thread may read it.</summary>
/// <remarks>They are kept relative to monotonic time, so that a correction of this peer's clock shows at once.</remarks>
internal sealed class MemberClocks
{
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(2);

    private const int Capacity = 15;

    private volatile ImmutableList<(PeerIdentity Member, double Ahead)> _readings = [];

    /// <param name="member">The member.</param>
    /// <param name="time">Its recent clock reading, in Unix milliseconds.</param>
    /// <param name="monotonic">The monotonic time of this peer.</param>
    public void Add(PeerId member, long time, TimeSpan monotonic) =>
        _readings = [.. _readings.Where(one => one.Member != member).TakeLast(Capacity - 1), (member, time - monotonic.TotalMilliseconds)];

    /// <summary>The time that the clocks of most members have reached, in Unix milliseconds; null if none is known.</summary>
    public long? FindReachedTime(TimeSpan monotonic)
    {
        double[] ahead = [.. _readings.Select(one => one.Ahead).Order()];
        return ahead.Length == 0 ? null : (long)(ahead[(ahead.Length - 1) / 2] + monotonic.TotalMilliseconds);
    }

    /// <summary>How many seconds this peer's clock is ahead, if it differs from those of most members; otherwise null.</summary>
    /// <param name="time">This peer's clock, in Unix milliseconds.</param>
    /// <param name="monotonic">Its monotonic time.</param>
    public double? FindOwnOffset(long time, TimeSpan monotonic)
    {
        double[] offsets = [.. _readings.Select(one => (time - monotonic.TotalMilliseconds - one.Ahead) / 1000).OrderBy(Math.Abs)];
        return offsets.Length > 0 && offsets[(offsets.Length - 1) / 2] is var median && Math.Abs(median) >= Tolerance.TotalSeconds ? median : null;
    }
}
