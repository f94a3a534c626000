using PeerPigeon.Actors;

namespace PeerPigeon.TestKit;

/// <summary>Keeps the tasks that a test has begun and need not await, so that an exception in one of them cannot pass unnoticed.</summary>
internal sealed class BackgroundWork
{
    private const int MinPruneSize = 64;

    private readonly List<Work> _works = [];
    private int _pruneAt = MinPruneSize;

    /// <inheritdoc cref="TestWorld.FailsOnMeshErrors" />
    public bool FailsOnMeshErrors { get; set; }

    /// <param name="what">Names it in the failure, such as "background work of shop".</param>
    /// <param name="isStrict">Whether the test has no access to the task, so that any exception counts.</param>
    /// <param name="isStopping">Whether its process has begun a clean stop, which makes its calls fail.</param>
    public void Add(Task task, string what, bool isStrict, Func<bool>? isStopping = null)
    {
        if (_works.Count >= _pruneAt)
        {
            _works.RemoveAll(work => work.Task.IsCompleted && !TaskInternals.HasUnobservedException(work.Task));
            _pruneAt = Math.Max(MinPruneSize, _works.Count * 2);
        }

        _works.Add(new Work(task, what, isStrict, isStopping));
    }

    /// <summary>Returns the failure of the oldest work whose exception no code has observed, if any. It is returned only once.</summary>
    /// <param name="onTolerated">Receives the description of each failed call of the mesh that is passed over.</param>
    public InvalidOperationException? TakeFailure(ulong seed, Action<string>? onTolerated = null)
    {
        foreach (Work work in _works.Where(work => TaskInternals.HasUnobservedException(work.Task)))
        {
            Exception error = work.Task.Exception!.InnerException!;
            if (IsCausedByStop(work, error))
                continue;
            string description = $"{work.What} failed (seed {seed}) with {error.GetType().Name}: {error.Message}";
            if (work.IsStrict)
                return new InvalidOperationException(description, error);
            if (FailsOnMeshErrors || !MayBeCausedByFault(error))
                return new InvalidOperationException($"{description}\nIf that is expected, catch the exception, or await the task", error);
            onTolerated?.Invoke(description);
        }

        return null;
    }

    /// <summary>Describes work that stands still because it waits in real time, which a test usually ends before; null if there is none.</summary>
    public string? FindRealDelay() => _works.Find(work => TaskInternals.AwaitsRealDelay(work.Task)) is { } waiting
        ? $"{waiting.What} awaits a Task.Delay, which runs in real time; use Task.Delay(delay, peer.Time)"
        : null;

    public void Clear() => _works.Clear();

    private static bool IsCausedByStop(Work work, Exception error) =>
        error is OperationCanceledException || (error is MeshException { Code: MeshErrors.NotConnected } && work.IsStopping?.Invoke() == true);

    // Correct tests begin a call, inject a fault, and ignore how the call ends. No fault makes an argument invalid.
    private static bool MayBeCausedByFault(Exception error) =>
        error is MeshException { Code: not MeshErrors.TooLarge and string code } && !code.StartsWith("bad_", StringComparison.Ordinal);

    private sealed record Work(Task Task, string What, bool IsStrict, Func<bool>? IsStopping);
}
