using System.Reflection;
using System.Runtime.CompilerServices;

namespace PeerPigeon.TestKit;

/// <summary>Facts about a task that .NET does not expose: who awaits it, what it awaits, and whether its failure was seen.</summary>
/// <remarks>
/// It reads private fields that debuggers also rely on. If a version of .NET lacks one, the feature that needs it is off, and its test
/// fails.
/// </remarks>
internal static class TaskInternals
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly FieldInfo? Continuations = typeof(Task).GetField("m_continuationObject", Private);
    private static readonly FieldInfo? Properties = typeof(Task).GetField("m_contingentProperties", Private);
    private static readonly FieldInfo? Exceptions = Properties?.FieldType.GetField("m_exceptionsHolder", Private);
    private static readonly FieldInfo? IsHandled = Exceptions?.FieldType.GetField("m_isHandled", Private);
    private static readonly Type? StateMachine = typeof(Task).Assembly.GetType("System.Runtime.CompilerServices.IAsyncStateMachineBox");
    private static readonly PropertyInfo? MoveNext = StateMachine?.GetProperty("MoveNextAction");
    private static readonly FieldInfo? DelayTimer = typeof(Task).GetNestedType("DelayPromise", BindingFlags.NonPublic)?.GetField("_timer", Private);

    // Under a debugger or a profiler, .NET wraps each continuation.
    private static readonly Type? Wrapper =
        typeof(Task).Assembly.GetType("System.Runtime.CompilerServices.AsyncMethodBuilderCore+ContinuationWrapper");

    private static readonly FieldInfo? Wrapped = Wrapper?.GetField("_continuation", Private);

    /// <summary>Whether a task has failed, and no code has awaited it or read its exception.</summary>
    public static bool HasUnobservedException(Task task)
    {
        if (!task.IsFaulted || IsHandled is null)
            return false;
        object? exceptions = Exceptions!.GetValue(Properties!.GetValue(task));
        return IsHandled.GetValue(exceptions) is false;
    }

    /// <summary>Whether an asynchronous method, or one that it awaits, is waiting for a <c>Task.Delay</c> of the system's clock.</summary>
    public static bool AwaitsRealDelay(Task method)
    {
        Task innermost = method;
        while (AwaitedBy(innermost) is { } awaited)
            innermost = awaited;
        bool isDelay = innermost.GetType().Name.StartsWith("DelayPromise", StringComparison.Ordinal);
        object? timer = isDelay ? DelayTimer?.GetValue(innermost) : null;
        return !innermost.IsCompleted && timer?.GetType().Assembly == typeof(Task).Assembly;
    }

    /// <summary>
    /// Call it before an asynchronous method resumes. Callers that await it with <c>ConfigureAwait(false)</c>, as <c>PipeTo</c> does, would resume
    /// on the thread pool when it returns. They now resume on the given scheduler.
    /// </summary>
    /// <param name="continuation">The task in which the scheduler runs the method's next part.</param>
    public static void KeepCallersOn(RuntimeTaskScheduler scheduler, Task continuation)
    {
        if (Continuations is null)
            return;

        // Callers await the method, or the task itself if ContinueWith has created it.
        RedirectCallers(MethodOf(continuation.AsyncState as Action) ?? continuation, scheduler);
    }

    private static void RedirectCallers(Task awaited, RuntimeTaskScheduler scheduler)
    {
        object? callers = Continuations!.GetValue(awaited);
        if (callers is List<object?> several)
        {
            for (int index = 0; index < several.Count; index++)
                several[index] = Redirect(several[index], scheduler) ?? several[index];
        }
        else if (Redirect(callers, scheduler) is { } redirected)
        {
            Continuations.SetValue(awaited, redirected);
        }
    }

    // The compiler keeps the awaiter of a suspended method in a field of its state machine.
    private static Task? AwaitedBy(Task method)
    {
        object? machine = method.GetType().GetField("StateMachine")?.GetValue(method);
        FieldInfo[] fields = machine?.GetType().GetFields(Private) ?? [];
        IEnumerable<object> awaiters = fields.Select(field => field.GetValue(machine)).OfType<INotifyCompletion>();
        return awaiters.Select(awaiter => awaiter.GetType().GetField("m_task", Private)?.GetValue(awaiter)).OfType<Task>().FirstOrDefault();
    }

    private static Task? MethodOf(Action? resume)
    {
        while (Wrapped is not null && resume?.Target?.GetType() == Wrapper)
            resume = (Action?)Wrapped.GetValue(resume!.Target);
        return resume?.Target as Task;
    }

    // A caller that resumes on a scheduler or a synchronization context is stored as another type, and is left alone.
    private static object? Redirect(object? caller, RuntimeTaskScheduler scheduler)
    {
        Action? resume = StateMachine?.IsInstanceOfType(caller) == true ? (Action?)MoveNext?.GetValue(caller) : caller as Action;
        if (resume is null)
        {
            // The task of Unwrap, WhenAll or WaitAsync may complete in the same instant, and has callers of its own.
            if (caller is Task combined)
                RedirectCallers(combined, scheduler);
            return null;
        }

        // Only a task can create the object that stands for an await on a scheduler, so a task that never completes lends its own.
        Task lender = new TaskCompletionSource().Task;
        scheduler.Enter(resume, lender.GetAwaiter().UnsafeOnCompleted);
        return Continuations!.GetValue(lender);
    }
}
