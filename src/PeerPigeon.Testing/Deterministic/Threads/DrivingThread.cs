using System.Diagnostics;
using Akka.Actor;

namespace PeerPigeon.TestKit;

/// <summary>
/// Confines a runtime to the thread that currently drives it. Access from another thread would make the run unrepeatable, so it is rejected and
/// reported to the driving thread.
/// </summary>
internal sealed class DrivingThread(Func<ulong> seed)
{
    private int _driving;
    private string? _error;
    private volatile bool _isLending;

    /// <summary>Whether it waits for a <see cref="WorkerTurn"/>.</summary>
    public bool IsLending => _isLending;

    public bool IsDriving => Volatile.Read(ref _driving) != 0;

    /// <summary>Whether the caller runs inside the system: in an actor, a continuation or a timer.</summary>
    public bool IsInside => Volatile.Read(ref _driving) == Environment.CurrentManagedThreadId;

    /// <summary>Whether an error has been thrown. Messages may have been lost with it, so later failures are only its consequences.</summary>
    public bool HasFailed { get; private set; }

    private bool IsOtherThread => Volatile.Read(ref _driving) is not 0 and var driving && driving != Environment.CurrentManagedThreadId;

    /// <summary>Call it before waiting for a worker. Disposing the result makes the calling thread the driving thread again.</summary>
    public IDisposable BeginLending()
    {
        int own = Environment.CurrentManagedThreadId;
        _isLending = true;
        return new Cleanup(() =>
        {
            Volatile.Write(ref _driving, own);
            _isLending = false;
        });
    }

#pragma warning disable RS0030 // Only one of the two threads runs.
    public void LendTo(Thread worker) => Volatile.Write(ref _driving, worker.ManagedThreadId);
#pragma warning restore RS0030

    /// <summary>Makes the calling thread the driving thread.</summary>
    public void Enter()
    {
        int thread = Environment.CurrentManagedThreadId;
        int other = Interlocked.CompareExchange(ref _driving, thread, 0);
        if (other != 0)
        {
            throw new InvalidOperationException(other == thread
                ? "the deterministic runtime is already running a work item on this thread; "
                    + "it cannot be driven from within an actor or a continuation"
                : $"thread {other} is driving the deterministic runtime; thread {thread} cannot drive it at the same time");
        }
    }

    /// <summary>Releases the runtime, so that any thread may drive it next.</summary>
    public void Leave() => Volatile.Write(ref _driving, 0);

    /// <summary>Throws if called on another thread. Also records the error for the driver, because Akka.NET swallows exceptions from Tell.</summary>
    /// <exception cref="SchedulerException">The type that Akka.NET's dispatchers catch when they set a timer on the thread pool; any other type would
    /// crash the process.</exception>
    public void Check(object what, string happened)
    {
        if (IsOtherThread)
            throw new SchedulerException(RecordViolation(what, happened));
    }

    /// <summary>Returns true and records an error if called on another thread. Throwing would raise the exception in unrelated code.</summary>
    public bool Refuses(object item)
    {
        if (!IsOtherThread)
            return false;
        RecordViolation(item, "was scheduled");
        return true;
    }

    /// <summary>Records an error that the driving thread throws at its next step, unless an earlier one is waiting for that.</summary>
    public void Fail(string error) => Interlocked.CompareExchange(ref _error, error, null);

    /// <summary>Throws the recorded error, if any, and clears it.</summary>
    public void ThrowIfFailed()
    {
        if (Volatile.Read(ref _error) is null)
            return;
        HasFailed = true;
        throw new InvalidOperationException(Interlocked.Exchange(ref _error, null));
    }

    private static string ExplainOtherThread()
    {
        string[] types = [.. new StackTrace().GetFrames().Select(frame => frame.GetMethod()?.DeclaringType?.FullName ?? "")];
        return types.Contains("System.Threading.TimerQueueTimer")
            ? $"A real timer has fired. {TimerRemedies.For(types)}"
            : "Start all work inside the world, and use no thread, socket or file there; those run in a RealTimeWorld.";
    }

    private string RecordViolation(object what, string happened)
    {
        string text = $"{what} {happened} by thread {Environment.CurrentManagedThreadId} "
            + $"while thread {Volatile.Read(ref _driving)} drives the deterministic actor system "
            + $"(seed {seed()}): the run would not be repeatable. {ExplainOtherThread()}";
        Fail(text);
        return text;
    }
}
