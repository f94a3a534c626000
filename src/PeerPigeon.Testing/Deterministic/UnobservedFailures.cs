using Akka.Actor;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit;

/// <summary>Collects the exceptions of background work, actors and handlers that no code has dealt with. Each fails the test.</summary>
internal sealed class UnobservedFailures
{
    private const int MinPruneSize = 64, MaxThrown = 1000;

    private readonly List<Work> _works = [];
    private readonly List<(string What, Exception Error)> _thrown = [];
    private readonly List<Type> _allowed = [];
    private int _pruneAt = MinPruneSize;

    /// <summary>Whether an actor or a handler has failed. Unlike that of a task, such an exception cannot be awaited later.</summary>
    public bool HasThrown => _thrown.Count > 0;

    public void Allow(Type exception)
    {
        _allowed.Add(exception);
        _thrown.RemoveAll(one => IsAllowed(one.Error));
    }

    /// <summary>Watches a task that the test need not await.</summary>
    /// <param name="what">Names it in the failure, such as "background work of shop".</param>
    /// <param name="isStopping">Whether its process has begun a clean stop, which makes its calls fail.</param>
    public void Add(Task task, string what, Func<bool>? isStopping = null)
    {
        if (_works.Count >= _pruneAt)
        {
            _works.RemoveAll(work => work.Task.IsCompleted && !TaskInternals.HasUnobservedException(work.Task));
            _pruneAt = Math.Max(MinPruneSize, _works.Count * 2);
        }

        _works.Add(new Work(task, what, isStopping));
    }

    /// <param name="what">The actor or the handler.</param>
    /// <param name="isHandled">Whether the user's own strategy decides it, or the mesh answers the sender. Neither excuses an assertion.</param>
    public void OnThrown(string what, Exception error, bool isHandled)
    {
        Exception cause = error is ActorInitializationException or PostRestartException ? error.GetBaseException() : error;
        bool isIntended = cause is InjectedFaultException or ActorKilledException or OperationCanceledException || IsAllowed(cause);
        if (!isIntended && (!isHandled || IsAssertion(cause)) && _thrown.Count < MaxThrown)
            _thrown.Add((what, cause));
    }

    /// <summary>Call it for an exception that the test has expected in the log.</summary>
    public void OnObserved(Exception error) => _thrown.RemoveAll(one => one.Error.GetBaseException() == error.GetBaseException());

    /// <summary>Returns the first failure, if any. It is returned only once.</summary>
    public InvalidOperationException? Take(ulong seed)
    {
        if (_thrown is [var (what, thrown), ..])
        {
            _thrown.RemoveAt(0);
            return Describe(what, thrown, seed);
        }

        foreach (Work work in _works.Where(work => TaskInternals.HasUnobservedException(work.Task)))
        {
            Exception error = work.Task.Exception!.InnerException!;
            if (!IsCausedByStop(work, error) && !IsAllowed(error))
                return Describe(work.What, error, seed);
        }

        return null;
    }

    public void Clear()
    {
        _works.Clear();
        _thrown.Clear();
    }

    private static InvalidOperationException Describe(string what, Exception error, ulong seed)
    {
        string type = error.GetType().Name;
        string remedy = IsAssertion(error) ? "" : $"\nIf that is expected, catch the exception, or call AllowException<{type}>()";
        return new($"{what} failed (seed {seed}) with {type}: {error.Message}{remedy}", error);
    }

    private static bool IsAssertion(Exception error) =>
        error.GetType() is { Namespace: "Xunit.Sdk" } || error.GetType().Name.Contains("Assert", StringComparison.Ordinal);

    private static bool IsCausedByStop(Work work, Exception error) =>
        error is OperationCanceledException || (error is MeshException { Code: MeshErrors.NotConnected } && work.IsStopping?.Invoke() == true);

    private bool IsAllowed(Exception error) => _allowed.Exists(type => type.IsInstanceOfType(error))
        || (error is AggregateException { InnerExceptions: [_, ..] causes } && causes.All(IsAllowed));

    private sealed record Work(Task Task, string What, Func<bool>? IsStopping);
}
