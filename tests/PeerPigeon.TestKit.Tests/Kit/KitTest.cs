using Akka.Actor;
using Xunit.Sdk;

namespace PeerPigeon.TestKit.Tests;

/// <summary>Base class of the tests of the test kit.</summary>
public abstract class KitTest(string config = "") : DeterministicTestKit(
    "akka { loglevel = DEBUG, stdout-loglevel = OFF, actor.deterministic { enabled = on, seed = 7 } }\n" + config)
{
    protected static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(40);

    /// <summary>Asserts that an expectation fails, and returns the failure message.</summary>
    protected static string Failure(Action expectation) => Assert.ThrowsAny<XunitException>(expectation).Message;

    protected static void Says(string message, params string[] parts) =>
        Assert.All(parts, part => Assert.Contains(part, message, StringComparison.Ordinal));

    protected void Later(object message, TimeSpan delay) => Sys.Scheduler.ScheduleTellOnce(delay, TestActor, message, ActorRefs.NoSender);
}
