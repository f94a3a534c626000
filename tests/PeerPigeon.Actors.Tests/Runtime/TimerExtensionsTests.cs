using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class TimerExtensionsTests : IDisposable
{
    private readonly VirtualActors _actors = new();

    public void Dispose() => _actors.Dispose();

    [Theory]
    [InlineData(-5, 0)]
    [InlineData(0, 0)]
    [InlineData(5, 5)]
    public void A_timer_is_due_at_its_instant_or_at_once_if_that_has_passed(int dueIn, int told)
    {
        MonotonicTime now = _actors.Clock.Now;
        List<MonotonicTime> heard = [];

        _actors.Start(Props.Create(() => new Waiter(now + TimeSpan.FromSeconds(dueIn), heard)));
        _actors.Time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(now + TimeSpan.FromSeconds(told), Assert.Single(heard));
    }

    private sealed class Waiter : ReceiveActor, IWithTimers
    {
        private readonly MeshClock _clock = new(Context.System.Scheduler, wallClock: null);
        private readonly MonotonicTime _due;

        public Waiter(MonotonicTime due, List<MonotonicTime> heard)
        {
            _due = due;
            Receive<string>(_ => heard.Add(_clock.Now));
        }

        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartTimerAt("due", "due", _due, _clock.Now);
    }
}
