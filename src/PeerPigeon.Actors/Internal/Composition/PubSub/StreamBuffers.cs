using System.Reflection;
using Akka.Streams.Implementation.Fusing;
using Akka.Streams.Stage;

namespace PeerPigeon.Actors;

/// <summary>Finds out whether a running stream demands an element only after it has processed the previous one.</summary>
/// <remarks>A buffer's demand looks like any other, so this reads the graph. Many stages are internal, and are identified by name.</remarks>
internal static class StreamBuffers
{
    /// <summary>The name of the first stage behind a source that may hold an element while it demands the next; null if there is none.</summary>
    public static string? Find(GraphInterpreter stream, GraphStageLogic source)
    {
        GraphAssembly graph = stream.Assembly;
        var hasAwaited = false;
        for (int owner = Array.IndexOf(stream.Logics, source); Array.IndexOf(graph.OutletOwners, owner) is >= 0 and var connection;)
        {
            owner = graph.InletOwners[connection];
            if (owner == GraphInterpreter.Boundary)
                return "Async";
            object stage = graph.Stages[owner];
            string name = stage.GetType().Name.Split('`')[0];

            // SelectAsync demands the next element as soon as it has emitted its result, so no later stage may take time.
            bool awaits = name is "SelectAsync" or "SelectAsyncUnordered" && ParallelismOf(stage) == 1;
            if (stage.GetType().Assembly != typeof(GraphAssembly).Assembly
                || !(IsSynchronous(name) || (!hasAwaited && (awaits || name == "Throttle"))))
                return name;
            hasAwaited |= awaits;
        }

        return null;
    }

    private static bool IsSynchronous(string stage) => stage is "Select" or "Where" or "Collect" or "StatefulSelectMany" or "Scan" or "Aggregate"
        or "Take" or "TakeWhile" or "TakeWithin" or "Skip" or "SkipWhile" or "Log" or "Recover" or "SelectError" or "Identity" or "TerminationWatcher"
        or "UniqueKillSwitchStage" or "SharedKillSwitchFlow" or "CancellableKillSwitchStage" or "IgnoreSink" or "OnCompleted"
        or "FirstOrDefault" or "FirstOrDefaultStage";

    private static int? ParallelismOf(object stage) =>
        stage.GetType().GetField("_parallelism", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(stage) as int?;
}
