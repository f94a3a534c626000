using System.Diagnostics;
using System.Reflection;

namespace PeerPigeon.TestKit;

/// <summary>Explains why a thread other than the driving one has entered a deterministic system, from that thread's stack.</summary>
internal static class ForeignThread
{
    private const string AskTimeout = "The timeout of an Ask has elapsed, and Akka.NET measures that in real time. Pass a token instead: "
        + "actor.Ask(message, new CancellationTokenSource(timeout, time).Token).";

    private const string Delay = "A Task.Delay has elapsed in real time. Use Task.Delay(delay, time), or a timer of the actor (IWithTimers).";

    private const string Cancellation =
        "A CancellationTokenSource has timed out in real time. Create it with new CancellationTokenSource(timeout, time).";

    private const string Timer = "A real timer has fired. Create it with time.CreateTimer, or use a timer of the actor (IWithTimers).";

    private const string Pipe = "PipeTo has continued on the thread pool, as it does for the task of an Ask, a delay or a TaskCompletionSource. "
        + "Pass useConfigureAwait: true.";

    private const string Time =
        " Here, time is a TimeProvider that you pass to your code: TestPeer.Time in a test, TimeProvider.System in production.";

    private const string Other = "Keep all work in the runtime: await it without Task.Run or ConfigureAwait(false), and pass it a TimeProvider. "
        + "Hosts, background services, sockets and databases run in a RealTimeWorld.";

    /// <summary>Call it on the foreign thread.</summary>
    /// <returns>The cause, and an alternative that also works in production.</returns>
    public static string Explain()
    {
        string[] types = [.. new StackTrace().GetFrames().Select(frame => TypeOf(frame.GetMethod()))];
        if (!Has("System.Threading.TimerQueueTimer"))
            return Has("Akka.Actor.PipeToSupport") ? Pipe : Other;
        if (Has("Akka.Actor.Futures"))
            return AskTimeout + Time;
        if (Has("System.Threading.Tasks.Task+DelayPromise"))
            return Delay + Time;
        return (Has("System.Threading.CancellationTokenSource") ? Cancellation : Timer) + Time;

        bool Has(string prefix) => Array.Exists(types, type => type.StartsWith(prefix, StringComparison.Ordinal));
    }

    private static string TypeOf(MethodBase? method) => method?.DeclaringType?.FullName ?? "";
}
