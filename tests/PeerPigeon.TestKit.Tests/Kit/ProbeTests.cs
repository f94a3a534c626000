using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.TestActors;

namespace PeerPigeon.TestKit.Tests;

public sealed class ProbeTests : KitTest
{
    [Fact]
    public void A_probe_sends_replies_and_forwards()
    {
        var one = CreateTestProbe("one");
        var other = CreateTestProbe("other");
        one.Send(other.Ref, "question");
        other.ExpectMsg("question");
        Assert.Equal(one.Ref, other.Sender);
        other.Reply("answer");
        one.ExpectMsgFrom(other.Ref, "answer");
        one.Forward(TestActor);
        ExpectMsgFrom(other.Ref, "answer");
        one.Forward(TestActor, "instead");
        ExpectMsgFrom(other.Ref, "instead");
    }

    [Fact]
    public void Probe_can_be_used_as_an_actor_reference()
    {
        var probe = CreateTestProbe("named");
        Assert.Equal("named", ((IActorRef)probe).Path.Name);
        Assert.True(probe.Equals(probe.Ref));
        TestActor.Tell("x", probe);
        ExpectMsgFrom(probe, "x");
        ((IActorRef)probe).Tell("y", TestActor);
        probe.ExpectMsgFrom(TestActor, "y");
        Watch(probe);
        Sys.Stop(probe.Ref);
        ExpectTerminated(probe.Ref);
    }

    [Fact]
    public void Probe_queues_a_message_before_Tell_returns()
    {
        var probe = CreateTestProbe();
        probe.Ref.Tell("x");
        Assert.True(probe.HasMessages);
    }

    [Fact]
    public void Test_actor_is_the_implicit_sender_even_after_a_probe_is_created()
    {
        CreateTestProbe();
        var echo = Sys.ActorOf(EchoActor.Props(this, echoBackToSenderAsWell: false));
        echo.Tell("x");
        ExpectMsgFrom(TestActor, "x");
    }

    [Fact]
    public void An_auto_pilot_answers_until_it_is_replaced()
    {
        var probe = CreateTestProbe();
        probe.SetAutoPilot(new DelegateAutoPilot((sender, message) =>
        {
            sender.Tell($"auto {message}", ActorRefs.NoSender);
            return message is "last" ? AutoPilot.NoAutoPilot : AutoPilot.KeepRunning;
        }));
        foreach (var text in (string[])["first", "last", "after"])
            probe.Ref.Tell(text, TestActor);
        ExpectMsg("auto first");
        ExpectMsg("auto last");
        ExpectNoMsg(Moment);
        foreach (var text in (string[])["first", "last", "after"])
            probe.ExpectMsg(text);
    }

    [Fact]
    public void Ignored_messages_are_not_kept()
    {
        IgnoreMessages(message => message is int);
        TestActor.Tell(1);
        TestActor.Tell("a");
        IgnoreNoMessages();
        TestActor.Tell(2);
        ExpectMsg("a");
        ExpectMsg(2);
        IgnoreMessages<string>(text => text == "no");
        TestActor.Tell("no");
        TestActor.Tell("yes");
        ExpectMsg("yes");
    }

    [Fact]
    public void Test_actors_echo_forward_and_discard_messages()
    {
        var probe = CreateTestProbe();
        Sys.ActorOf(EchoActor.Props(this)).Tell("echo", probe.Ref);
        probe.ExpectMsg("echo");
        ExpectMsgFrom(probe.Ref, "echo");
        Sys.ActorOf(ForwardActor.Props(probe.Ref)).Tell("forward");
        probe.ExpectMsgFrom(TestActor, "forward");
        Sys.ActorOf(BlackHoleActor.Props).Tell("gone");
        ExpectNoMsg(Moment);
    }

    [Fact]
    public void Kit_creates_actors()
    {
        var probe = CreateTestProbe();
        ActorOf(() => new ForwardActor(probe.Ref), "forwards").Tell("x");
        probe.ExpectMsg("x");
        ActorSelection("/user/forwards").Tell("y");
        probe.ExpectMsgFrom(TestActor, "y");
        Assert.Equal("hole", ActorOf<BlackHoleActor>("hole").Path.Name);
    }
}

public sealed class NoImplicitSenderTests : KitTest, INoImplicitSender
{
    [Fact]
    public void Test_with_INoImplicitSender_has_no_sender()
    {
        var probe = CreateTestProbe();
        probe.Ref.Tell("x");
        probe.ExpectMsgFrom(Sys.DeadLetters, "x");
    }
}
