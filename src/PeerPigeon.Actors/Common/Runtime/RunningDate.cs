using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>A date that advances with monotonic time, so that setting the machine's clock does not change it.</summary>
/// <param name="Offset">The date at <see cref="MonotonicTime.Start"/>, in milliseconds since 1970.</param>
internal readonly record struct RunningDate(long Offset)
{
    /// <param name="unixTime">The date at <paramref name="now"/>, in milliseconds since 1970.</param>
    /// <param name="now">When that date was read.</param>
    public static RunningDate Of(long unixTime, MonotonicTime now) => new(unixTime - MillisecondsSinceStart(now));

    /// <summary>The date at a monotonic time, in milliseconds since 1970.</summary>
    public long At(MonotonicTime time) => Offset + MillisecondsSinceStart(time);

    private static long MillisecondsSinceStart(MonotonicTime time) => (time - MonotonicTime.Start).Ticks / TimeSpan.TicksPerMillisecond;
}
