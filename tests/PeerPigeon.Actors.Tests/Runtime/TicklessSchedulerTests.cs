using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace PeerPigeon.Actors.Tests;

public sealed class TicklessSchedulerTests : IDisposable
{
    private readonly VirtualTime _time = new();
    private readonly List<string> _done = [];
    private readonly TicklessScheduler _scheduler;

    public TicklessSchedulerTests() => _scheduler = new(Config.Empty, NoLogger.Instance, _time);

    private IAdvancedScheduler Actions => ((IScheduler)_scheduler).Advanced;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Scheduled_actions_run_on_time_and_in_order()
    {
        Once(30, "c");
        Once(10, "a");
        Once(10, "b");

        _time.AdvanceMilliseconds(9);
        Assert.Empty(_done);
        _time.AdvanceMilliseconds(1);
        Assert.Equal(["a", "b"], _done);
        _time.AdvanceMilliseconds(20);
        Assert.Equal(["a", "b", "c"], _done);
    }

    [Fact]
    public void Repeated_action_runs_until_it_is_cancelled()
    {
        using var cancel = new Cancelable(Actions);
        Actions.ScheduleRepeatedly(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(10), () => _done.Add("tick"), cancel);

        _time.AdvanceMilliseconds(26);
        Assert.Equal(3, _done.Count);
        cancel.Cancel();
        _time.AdvanceMilliseconds(100);
        Assert.Equal(3, _done.Count);
    }

    [Fact]
    public void Scheduler_sleeps_while_nothing_is_due()
    {
        Once(3_600_000, "an hour");
        Once(7_200_000, "two hours");

        _time.AdvanceMilliseconds(7_200_000);

        Assert.Equal(2, _time.Fired);
        Assert.Equal(["an hour", "two hours"], _done);
    }

    [Theory, InlineData(50), InlineData(50_000)]
    public void Work_is_on_time_after_the_machine_was_suspended(int seconds)
    {
        Once(60_000, "before");
        _time.Suspended = TimeSpan.FromSeconds(seconds);

        Once(15_000, "after");
        _time.AdvanceMilliseconds(15_000);

        Assert.Equal(["before", "after"], _done);
    }

    [Fact]
    public void Scheduled_action_can_schedule_another()
    {
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(10), () =>
        {
            Once(0, "at once");
            Once(5, "soon");
        });

        _time.AdvanceMilliseconds(10);
        Assert.Equal(["at once"], _done);
        _time.AdvanceMilliseconds(5);
        Assert.Equal(["at once", "soon"], _done);
    }

    [Fact]
    public void Failing_action_does_not_prevent_other_actions()
    {
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(10), static () => throw new InvalidOperationException("broken"));
        Once(10, "next");

        _time.AdvanceMilliseconds(10);

        Assert.Equal(["next"], _done);
    }

    [Fact]
    public void Dispose_runs_the_remaining_actions_and_rejects_new_ones()
    {
        Once(10, "a");
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(20), () => Once(10, "too late"));

        _scheduler.Dispose();

        Assert.Equal(["a"], _done);
        Assert.Throws<SchedulerException>(() => Once(10, "b"));
    }

    [Fact]
    public async Task Actor_system_runs_on_the_scheduler()
    {
        Config config = $"akka.scheduler.implementation = \"{typeof(TicklessScheduler).AssemblyQualifiedName}\"";
        using ActorSystem system = ActorSystem.Create("tickless", config);
        IActorRef actor = system.ActorOf(Props.Create<Waits>());

        Assert.Equal("after a while", await actor.Ask<string>("wait", TimeSpan.FromSeconds(60)));
        await system.Terminate();
    }

    private void Once(int milliseconds, string what) =>
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(milliseconds), () => _done.Add(what));

    private sealed class Waits : ReceiveActor, IWithTimers
    {
        public Waits()
        {
            IActorRef asker = ActorRefs.Nobody;
            Receive<string>(_ =>
            {
                asker = Sender;
                Timers!.StartSingleTimer("wait", 1, TimeSpan.FromMilliseconds(20));
            });
            Receive<int>(_ => asker.Tell("after a while"));
        }

        public ITimerScheduler? Timers { get; set; }
    }
}
