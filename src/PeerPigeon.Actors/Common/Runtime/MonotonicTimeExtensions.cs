using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

internal static class MonotonicTimeExtensions
{
    /// <summary>Drops the fraction of a millisecond, so that the time advances in step with a date in milliseconds since 1970.</summary>
    public static MonotonicTime RoundDownToMillisecond(this MonotonicTime time)
    {
        long fraction = (time - MonotonicTime.Start).Ticks % TimeSpan.TicksPerMillisecond;
        return time - TimeSpan.FromTicks(fraction);
    }
}
