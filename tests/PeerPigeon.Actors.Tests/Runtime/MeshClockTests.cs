using Akka.Configuration;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class MeshClockTests
{
    [Fact]
    public void Time_keeps_advancing_when_the_wall_clock_is_set_back()
    {
        var machine = new SettableTime();
        using var scheduler = new TicklessScheduler(Config.Empty, NoLogger.Instance, machine);
        MeshClock clock = new(scheduler, wallClock: null);
        MonotonicTime start = clock.Now;

        machine.Elapsed += TimeSpan.FromSeconds(5);
        machine.WallClock -= TimeSpan.FromHours(1);

        Assert.Equal(start + TimeSpan.FromSeconds(5), clock.Now);
        Assert.Equal(machine.WallClock - TimeSpan.FromSeconds(5), clock.ToUtc(start));
    }

    private sealed class SettableTime : TimeProvider
    {
        public DateTimeOffset WallClock { get; set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => WallClock;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
