using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The readings of a clock in other units.</summary>
internal static class MeshClockExtensions
{
    extension(IMeshClock clock)
    {
        /// <summary>The machine's date, in milliseconds since 1970.</summary>
        public long UnixTime => clock.UtcNow.ToUnixTimeMilliseconds();

        /// <summary>The date minus the monotonic time, in milliseconds. It changes when the clock is set, or the machine is resumed.</summary>
        public long WallClockOffset => RunningDate.Of(clock.UnixTime, clock.Now).Offset;

        /// <summary>The date of a monotonic time, as the machine's clock is set now.</summary>
        public DateTimeOffset ToUtc(MonotonicTime time) => clock.UtcNow + (time - clock.Now);
    }
}
