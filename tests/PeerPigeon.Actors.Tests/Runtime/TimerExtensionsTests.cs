using Akka.Actor;
using PeerPigeon.Actors.Internal.Base.Runtime;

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
        DateTimeOffset now = _actors.Time.Now;
        List<DateTimeOffset> heard = [];

        _actors.Start(Props.Create(() => new Waiter(now.AddSeconds(dueIn), heard)));
        _actors.Time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(now.AddSeconds(told), Assert.Single(heard));
    }

    private sealed class Waiter : ReceiveActor, IWithTimers
    {
        private readonly DateTimeOffset _due;

        public Waiter(DateTimeOffset due, List<DateTimeOffset> heard)
        {
            _due = due;
            Receive<string>(_ => heard.Add(Context.System.Scheduler.Now));
        }

        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartTimerAt("due", "due", _due, Context.System.Scheduler.Now);
    }
}
