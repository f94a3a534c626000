using System.Collections;
using System.Diagnostics;
using System.Reflection;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.TestKit;

/// <summary>Fails a run in which a real timer still waits when it is due in virtual time. One that is cancelled in time has done no harm.</summary>
internal sealed class RealTimers(DeterministicRuntime runtime)
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type? QueueType = Type.GetType("System.Threading.TimerQueue");
    private static readonly PropertyInfo? Queues = QueueType?.GetProperty("Instances", Any), Gate = QueueType?.GetProperty("SharedLock", Any);
    private static readonly MethodInfo? ListTimers = QueueType?.GetMethod("GetTimersForDebugger", Any);
    private static readonly FieldInfo? State = Type.GetType("System.Threading.TimerQueueTimer")?.GetField("_state", Any);

    // Their timers prune pools and caches, which no test can notice.
    private static readonly string[] Housekeepers = ["Microsoft.Data.Sqlite.", "System.Net.Http."];
    private static readonly string[] Libraries = ["System.", "Microsoft.", "Akka."];

    private readonly Dictionary<long, StackTrace> _latest = [];

    public void OnStarted(long id, TimeSpan dueTime)
    {
        StackTrace origin = new();
        RuntimeTaskScheduler process = runtime.CurrentProcess;
        _latest[id] = origin;
        runtime.Scheduler.Schedule(new ScheduledAction(Check, cancelable: null), dueTime);

        void Check()
        {
            bool isRestarted = _latest.GetValueOrDefault(id) != origin;
            if (isRestarted || !_latest.Remove(id) || process.HasEnded || FindWaiting(id) is not { } timer)
                return;
            string[] callers =
            [
                .. origin.GetFrames().Select(frame => frame.GetMethod()?.DeclaringType).OfType<Type>()
                    .Where(type => type.Assembly != typeof(RealTimers).Assembly).Select(type => type.FullName ?? type.Name),
            ];
            string[] libraries = [.. callers.TakeWhile(type => StartsWithAny(type, Libraries))];
            if (Array.Exists(libraries, type => StartsWithAny(type, Housekeepers)))
                return;
            string owner = callers.ElementAtOrDefault(libraries.Length) ?? process.Name ?? "a library";
            runtime.Thread.Fail(
                $"{owner} has started a timer of {dueTime} in real time, so it did not fire when it was due in virtual time (seed {runtime.Seed}). "
                + TimerRemedies.For([.. libraries, State?.GetValue(timer)?.GetType().FullName ?? ""]));
        }
    }

    private static bool StartsWithAny(string type, string[] prefixes) =>
        Array.Exists(prefixes, prefix => type.StartsWith(prefix, StringComparison.Ordinal));

    private static object? FindWaiting(long id)
    {
        foreach (object queue in (Array?)Queues?.GetValue(null) ?? Array.Empty<object>())
        {
            using Lock.Scope scope = ((Lock)Gate!.GetValue(queue)!).EnterScope();
            if (((IEnumerable)ListTimers!.Invoke(queue, parameters: null)!).Cast<object>().FirstOrDefault(IsMeant) is { } timer)
                return timer;
        }

        return null;

        bool IsMeant(object timer) => timer.GetHashCode() == id;
    }
}
