namespace PeerPigeon.TestKit;

/// <summary>Names the alternative to a real timer. Each also works in production.</summary>
internal static class TimerRemedies
{
    private const string Time =
        " Here, time is a TimeProvider that you pass to your code: TestPeer.Time in a test, TimeProvider.System in production.";

    private static readonly (string Type, string Remedy)[] Known =
    [
        ("Akka.Actor.Futures", "The timeout of an Ask is one; pass the token of new CancellationTokenSource(timeout, time) instead."),
        ("Akka.Pattern.", "The call timeout of a CircuitBreaker is one; end the call earlier with new CancellationTokenSource(timeout, time)."),
        ("System.Threading.Tasks.Task+DelayPromise", "Use Task.Delay(delay, time), or a timer of the actor (IWithTimers)."),
        ("System.Threading.PeriodicTimer", "Use new PeriodicTimer(period, time)."),
        ("System.Threading.SemaphoreSlim", "Give WaitAsync the token of new CancellationTokenSource(timeout, time) instead of a timeout."),
        ("System.Threading.Tasks.Task+CancellationPromise", "Use task.WaitAsync(timeout, time)."),
        ("System.Threading.CancellationTokenSource", "Create it with new CancellationTokenSource(timeout, time)."),
        ("", "Create it with time.CreateTimer, or use a timer of the actor (IWithTimers)."),
    ];

    /// <param name="types">The full names of the types that have started or fired the timer.</param>
    public static string For(string[] types) =>
        Array.Find(Known, known => Array.Exists(types, type => type.StartsWith(known.Type, StringComparison.Ordinal))).Remedy + Time;
}
