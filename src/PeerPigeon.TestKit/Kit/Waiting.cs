using Akka.TestKit;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>Creates the <see cref="TestClock"/> and <see cref="TestInbox"/> of a kit or probe.</summary>
internal static class Waiting
{
    /// <exception cref="InvalidOperationException">The actor system is not deterministic.</exception>
    public static (TestClock Clock, TestInbox Inbox) For(TestKitBase kit, ITestKitAssertions assertions)
    {
        DeterministicRuntime runtime = DeterministicRuntime.Of(kit.Sys)
            ?? throw new InvalidOperationException($"the actor system {kit.Sys.Name} is not deterministic; "
                + $"create it with DeterministicRuntime.Config(seed), or test it with {typeof(AkkaTestKit)}");
        var clock = new TestClock(runtime, kit.TestKitSettings, assertions);
        return (clock, new TestInbox(kit, clock));
    }
}
