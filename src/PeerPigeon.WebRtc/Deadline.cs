namespace PeerPigeon.WebRtc;

/// <summary>Helpers for the state machines' time unit: microseconds on a monotonic clock that the caller supplies.</summary>
internal static class Deadline
{
    /// <summary>Nothing is due.</summary>
    public const long None = long.MaxValue;

    /// <summary>Microseconds of <paramref name="span"/>.</summary>
    public static long Micros(TimeSpan span) => span.Ticks / TimeSpan.TicksPerMicrosecond;
}
