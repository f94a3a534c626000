using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit.TestActors;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;

namespace PeerPigeon.TestKit.Tests;

/// <summary>Behaviour of the test kit that is specific to virtual time.</summary>
public sealed class VirtualTimeTests : KitTest
{
    [Fact]
    public void Month_of_virtual_time_passes_instantly_and_exactly()
    {
        var month = TimeSpan.FromDays(30);
        var before = Runtime.Now;
        Later("x", month);
        ExpectNoMsg(month - TimeSpan.FromTicks(1));
        ExpectMsg("x");
        Assert.Equal(month, Runtime.Now - before);
    }

    [Fact]
    public void An_expectation_that_is_met_takes_no_time_beyond_the_timer()
    {
        var before = Runtime.Now;
        Later("x", TimeSpan.FromSeconds(1));
        ExpectMsg("x", TimeSpan.FromMinutes(1));
        Assert.Equal(TimeSpan.FromSeconds(1), Runtime.Now - before);
    }

    [Fact]
    public void An_expectation_that_fails_uses_up_its_time()
    {
        var before = Runtime.Now;
        Failure(() => ExpectMsg("never", TimeSpan.FromMinutes(1)));
        Assert.Equal(TimeSpan.FromMinutes(1), Runtime.Now - before);
    }

    [Fact]
    public void Within_measures_virtual_time()
    {
        Within(TimeSpan.FromHours(1), TimeSpan.FromHours(1), () => Assert.Null(ReceiveOne(TimeSpan.FromHours(1))));
        Says(Failure(() => Within(TimeSpan.FromHours(1), () => Assert.Null(ReceiveOne(TimeSpan.FromHours(2))))), "02:00:00", "exceeds 01:00:00");
    }

    [Fact]
    public void Zero_timeout_runs_ready_work()
    {
        var probe = CreateTestProbe();
        Sys.ActorOf(Props.Create(() => new Akka.TestKit.TestActors.ForwardActor(probe.Ref))).Tell("x");
        Assert.False(probe.HasMessages);
        var before = Runtime.Now;
        Assert.Equal("x", probe.ReceiveOne(TimeSpan.Zero));
        Assert.Equal(before, Runtime.Now);
    }

    [Fact]
    public void Asynchronous_expectations_complete_before_they_return()
    {
        Later("x", TimeSpan.FromDays(1));
        Assert.True(ExpectMsgAsync("x", TimeSpan.FromDays(2)).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public void A_message_may_be_awaited_for_a_year()
    {
        var year = TimeSpan.FromDays(365);
        Later("x", year);
        Assert.Equal("x", ExpectMsg<string>(year));
    }

    [Fact]
    public async Task Background_work_continues_while_a_condition_is_awaited()
    {
        var echo = Sys.ActorOf(Props.Create(() => new EchoActor(this, true)));
        var work = Runtime.Begin(async () =>
        {
            await Task.Delay(TimeSpan.FromHours(1), Runtime.TimeProvider);
            return await echo.Ask<string>("x", Timeout.InfiniteTimeSpan);
        });
        AwaitCondition(() => work.IsCompleted, TimeSpan.FromHours(2));
        Assert.Equal("x", await work);
    }

    [Fact]
    public void Log_event_expectations_can_be_nested()
    {
        EventFilter.Warning().ExpectOne(() => EventFilter.Error().ExpectOne(() =>
        {
            Sys.Log.Warning("first");
            Sys.Log.Error("then");
        }));
    }

    [Fact]
    public void An_actor_on_a_dispatcher_with_threads_fails_the_test_and_the_remedy_is_named()
    {
        // A system of its own, since it never ends.
        var system = ActorSystem.Create("threads", DeterministicRuntime.Config(seed: 1));
        system.ActorOf(Props.Empty.WithDispatcher("akka.actor.default-fork-join-dispatcher"));
        Says(
            Assert.Throws<InvalidOperationException>(() => DeterministicRuntime.Of(system)!.RunUntilIdle()).Message,
            "akka.actor.default-fork-join-dispatcher = akka.actor.default-dispatcher");
    }
}

public sealed class ShutdownTests
{
    [Fact]
    public void Disposing_ends_the_system()
    {
        var kit = new DeterministicTestKit("akka.stdout-loglevel = OFF");
        kit.Sys.ActorOf(BlackHoleActor.Props);
        kit.Dispose();
        Assert.True(kit.Sys.WhenTerminated.IsCompletedSuccessfully);
        kit.Dispose();
    }

    [Fact]
    public void System_that_does_not_terminate_fails_the_test_and_names_the_remaining_actors()
    {
        var kit = new DeterministicTestKit("akka.stdout-loglevel = OFF");
        IActorRef stuck = kit.Sys.ActorOf(Props.Empty, "stuck");

        // The mailboxes of a dead process never run, and this one's parent is not told.
        RuntimeTaskScheduler process = new(kit.Runtime) { IsApplication = true };
        kit.Runtime.AssignProcess(stuck.Path, process);
        process.End();

        Assert.Contains("stuck", Assert.Throws<TimeoutException>(kit.Dispose).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("akka.actor.deterministic.enabled = off", "Akka.TestKit.Xunit2.TestKit")]
    [InlineData("akka.loggers = [\"Akka.Event.DefaultLogger, Akka\"]", "akka.loggers names Akka.Event.DefaultLogger, Akka")]
    [InlineData("akka {", "line 1, column 7")]
    public void Settings_unsupported_in_virtual_time_are_named(string config, string named) =>
        Assert.Contains(named, Assert.ThrowsAny<ConfigurationException>(() => new DeterministicTestKit(config)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task System_that_uses_real_threads_is_refused()
    {
        using var system = ActorSystem.Create("threads", HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"));

        Assert.Contains(
            "is not deterministic", Assert.Throws<InvalidOperationException>(() => new DeterministicTestKit(system)).Message,
            StringComparison.Ordinal);

        await system.Terminate();
    }
}

public sealed class LivelockTests() : KitTest("akka.actor.deterministic.steps-at-once = 1000")
{
    [Fact]
    public void Endless_message_exchange_between_actors_fails_the_test()
    {
        var one = Sys.ActorOf(Props.Create(() => new AlwaysReplies()), "one");
        one.Tell("after you", Sys.ActorOf(Props.Create(() => new AlwaysReplies()), "other"));
        Says(
            Assert.Throws<InvalidOperationException>(() => ExpectNoMsg(TimeSpan.FromMilliseconds(10))).Message, "1,000 work items", "/user/",
            "steps-at-once");
        one.Tell(PoisonPill.Instance);
    }

    private sealed class AlwaysReplies : ReceiveActor
    {
        public AlwaysReplies() => ReceiveAny(message => Sender.Tell(message));
    }
}
