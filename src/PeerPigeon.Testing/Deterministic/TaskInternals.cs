using System.Reflection;

namespace PeerPigeon.TestKit;

/// <summary>What .NET does not expose of a task: whether its failure was seen, and its scheduler.</summary>
/// <remarks>If a version of .NET lacks one of these private fields, the feature that needs it is off, and its test fails.</remarks>
internal static class TaskInternals
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly FieldInfo? Scheduler = typeof(Task).GetField("m_taskScheduler", Private);
    private static readonly FieldInfo? Properties = typeof(Task).GetField("m_contingentProperties", Private);
    private static readonly FieldInfo? Exceptions = Properties?.FieldType.GetField("m_exceptionsHolder", Private);
    private static readonly FieldInfo? IsHandled = Exceptions?.FieldType.GetField("m_isHandled", Private);

    /// <summary>Whether a task has failed, and no code has awaited it or read its exception.</summary>
    public static bool HasUnobservedException(Task task)
    {
        if (!task.IsFaulted || IsHandled is null)
            return false;
        object? exceptions = Exceptions!.GetValue(Properties!.GetValue(task));
        return IsHandled.GetValue(exceptions) is false;
    }

    /// <summary>Moves a task that waits for the default scheduler to another one, on which its awaits then resume.</summary>
    /// <returns>False for any other task, such as that of an asynchronous method.</returns>
    public static bool TryMove(Task task, TaskScheduler scheduler)
    {
        if (Scheduler?.GetValue(task) != TaskScheduler.Default)
            return false;
        Scheduler.SetValue(task, scheduler);
        return true;
    }
}
