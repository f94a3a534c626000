using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The monotonic time of an actor system.</summary>
internal static class SchedulerTime
{
    extension(ITimeProvider scheduler)
    {
        /// <summary>The time for timeouts and rates. Unlike <c>Now</c>, it does not change when the machine's clock is set.</summary>
        public MonotonicTime MonotonicNow => MonotonicTime.Start + scheduler.HighResMonotonicClock;
    }
}
