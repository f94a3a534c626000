using Akka.Actor;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>Writes a system's log to the test's output, with virtual times and peer names.</summary>
internal static class KitOutput
{
    /// <summary>Takes the place of Akka.TestKit's logger actor, which writes the real date.</summary>
    public static void Attach(ActorSystem system, ITestOutputHelper? output)
    {
        if (output is null)
            return;
        DeterministicRuntime runtime = DeterministicRuntime.Of(system)!;

        // That actor subscribes itself when it starts.
        runtime.RunUntilIdle();
        var guardian = (ActorRefWithCell)((ExtendedActorSystem)system).SystemGuardian;
        foreach (IActorRef logger in guardian.Children.Where(actor => actor.Path.Name.StartsWith("log-test", StringComparison.Ordinal)))
            system.EventStream.Unsubscribe(logger);
        LogSubscriber.Subscribe(system, "test-output", logged => Write(output, VirtualTimeLogger.Format(runtime, logged)));
    }

    private static void Write(ITestOutputHelper output, string line)
    {
        try
        {
            output.WriteLine(line);
        }
        catch (InvalidOperationException)
        {
            // xUnit refuses output once the test has ended, and a system may log while it terminates.
        }
    }
}
