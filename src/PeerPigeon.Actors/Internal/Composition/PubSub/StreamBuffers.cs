using System.Reflection;
using Akka.Streams.Implementation.Fusing;
using Akka.Streams.Stage;

namespace PeerPigeon.Actors.Internal.Composition.PubSub;

/// <summary>Finds out whether a running stream demands an element only after it has processed the previous one.</summary>
/// <remarks>A buffer's demand looks like any other, so this reads the graph. Many stages are internal, and are identified by name.</remarks>
internal static class StreamBuffers
{
    /// <summary>Names the first stage behind a source that holds elements while it demands more, or else the first that cannot be judged.</summary>
    public static (string? Buffer, string? Unknown) Find(GraphInterpreter stream, GraphStageLogic source)
    {
        GraphAssembly graph = stream.Assembly;
        HashSet<int> visited = [];      // a graph can have cycles
        string? unknown = null;
        var hasAwaited = false;
        int owner = Array.IndexOf(stream.Logics, source);
        while (visited.Add(owner) && Array.IndexOf(graph.OutletOwners, owner) is >= 0 and var connection)
        {
            owner = graph.InletOwners[connection];
            if (owner == GraphInterpreter.Boundary)
                return ("Async", null);
            object stage = graph.Stages[owner];
            string name = stage.GetType().Assembly == typeof(GraphAssembly).Assembly ? stage.GetType().Name.Split('`')[0] : $"{stage.GetType()}";

            // SelectAsync demands the next element as soon as it has emitted its result, so no later stage may take time.
            bool awaits = name is "SelectAsync" or "SelectAsyncUnordered";
            bool takesTime = awaits || name == "Throttle";
            bool holdsSeveral = IsBuffer(name) || (awaits && ParallelismOf(stage) > 1);
            if (holdsSeveral || (takesTime && hasAwaited))
                return (name, null);
            if (!takesTime && !IsSynchronous(name))
                unknown ??= name == "SubSink" ? "RestartSource (or another nested stream)" : name;
            hasAwaited |= awaits;
        }

        return (null, unknown);
    }

    private static bool IsBuffer(string stage) => stage is "Buffer" or "Grouped" or "GroupedWeightedWithin" or "Batch" or "Sliding" or "Delay";

    private static bool IsSynchronous(string stage) => stage is "Select" or "Where" or "Collect" or "StatefulSelectMany" or "Scan" or "Idle"
        or "Take" or "TakeWhile" or "TakeWithin" or "Skip" or "SkipWhile" or "Log" or "Recover" or "SelectError" or "Identity" or "TerminationWatcher"
        or "UniqueKillSwitchStage" or "SharedKillSwitchFlow" or "CancellableKillSwitchStage" or "IgnoreSink" or "OnCompleted"
        or "FirstOrDefault" or "FirstOrDefaultStage";

    private static int? ParallelismOf(object stage) =>
        stage.GetType().GetField("_parallelism", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(stage) as int?;
}
