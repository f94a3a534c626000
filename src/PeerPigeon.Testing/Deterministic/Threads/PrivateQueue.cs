using System.Reflection;
using System.Runtime.CompilerServices;

#pragma warning disable RS0030 // This is what keeps the thread pool out of a run.

namespace PeerPigeon.TestKit;

/// <summary>A local queue of the thread pool from which no worker steals. .NET puts a thread's tasks and continuations there.</summary>
/// <remarks>It uses private members of .NET. If a version lacks one, <see cref="IsAvailable"/> is false, and its tests fail.</remarks>
internal sealed class PrivateQueue
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type? Locals = Type.GetType("System.Threading.ThreadPoolWorkQueueThreadLocals");
    private static readonly FieldInfo? OfThread = Locals?.GetField("threadLocals", Any), Local = Locals?.GetField("workStealingQueue", Any);
    private static readonly FieldInfo? Assigned = Locals?.GetField("assignedGlobalWorkItemQueue", Any);
    private static readonly FieldInfo? Slots = Local?.FieldType.GetField("m_array", Any), Tail = Local?.FieldType.GetField("m_tailIndex", Any);
    private static readonly MethodInfo? TrySteal = Local?.FieldType.GetMethod("TrySteal", Any);
    private static readonly object? Pool = typeof(ThreadPool).GetField("s_workQueue", Any)?.GetValue(null);
    private static readonly FieldInfo? Global = Pool?.GetType().GetField("workItems", Any);
    private static readonly MethodInfo? Refresh = Pool?.GetType().GetMethod("RefreshLoggingEnabledFull", Any);

    private static readonly Action<object, Thread?>? Dispatch =
        Pool?.GetType().GetMethod("DispatchWorkItem", Any)?.CreateDelegate<Action<object, Thread?>>();

    private static readonly object Marker = new();

    private readonly object _locals = RuntimeHelpers.GetUninitializedObject(Locals!);
    private readonly object _queue = Activator.CreateInstance(Local!.FieldType, nonPublic: true)!;
    private readonly Steal _steal;
    private (object?[] Slots, int Index) _marked;

    // The constructor of the locals would offer the queue to the workers, and their finalizer would hand its items to them.
    public PrivateQueue()
    {
#pragma warning disable CA1816
        GC.SuppressFinalize(_locals);
#pragma warning restore CA1816
        Local!.SetValue(_locals, _queue);
        Assigned!.SetValue(_locals, Global!.GetValue(Pool));
        _steal = TrySteal!.CreateDelegate<Steal>(_queue);
    }

    private delegate object? Steal(ref bool hasMissed);

    public static bool IsAvailable { get; } = Array.TrueForAll<object?>(
        [OfThread, Assigned, Slots, Tail, TrySteal, Global, Refresh, Dispatch], member => member is not null);

    /// <summary>Otherwise the pool would notice a new listener only when a worker next wakes up.</summary>
    public static void RefreshEvents() => Refresh?.Invoke(Pool, parameters: null);

    /// <summary>Runs an item as a worker does.</summary>
    public static void Run(object item) => Dispatch!(item, null);

    /// <summary>Gives the calling thread the queue that <see cref="Install"/> has returned.</summary>
    public static void Restore(object? former) => OfThread!.SetValue(null, former);

    /// <summary>Makes it the calling thread's local queue.</summary>
    public object? Install()
    {
        object? former = OfThread!.GetValue(null);
        OfThread.SetValue(null, _locals);
        return former;
    }

    /// <returns>The oldest item; null if there is none.</returns>
    public object? Take()
    {
        var hasMissed = false;
        return _steal(ref hasMissed);
    }

    /// <summary>Marks the slot for the next item. <c>Task.Wait</c> may remove that item again, so only the mark shows that it has come.</summary>
    public void Mark()
    {
        var slots = (object?[])Slots!.GetValue(_queue)!;
        _marked = (slots, (int)Tail!.GetValue(_queue)! & (slots.Length - 1));
        slots[_marked.Index] = Marker;
    }

    /// <summary>Whether an item has been added since <see cref="Mark"/>.</summary>
    public bool Unmark()
    {
        bool hasGrown = !ReferenceEquals(_marked.Slots, Slots!.GetValue(_queue));
        if (hasGrown || !ReferenceEquals(_marked.Slots[_marked.Index], Marker))
            return true;
        _marked.Slots[_marked.Index] = null;
        return false;
    }
}
