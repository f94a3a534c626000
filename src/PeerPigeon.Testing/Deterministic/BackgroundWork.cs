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

    /// <param name="owner">The name of the peer that runs it; null for the test itself.</param>
    /// <param name="isStrict">Whether any failed call of the mesh counts, whatever <see cref="FailsOnMeshErrors"/> says.</param>
    /// <param name="isStopping">Whether the owner has begun a clean stop, which makes its calls fail.</param>
    public void Add(Task task, string? owner, bool isStrict, Func<bool>? isStopping = null)
    {
        if (_works.Count >= _pruneAt)
        {
            _works.RemoveAll(work => work.Task.IsCompleted && !TaskInternals.HasUnobservedException(work.Task));
            _pruneAt = Math.Max(MinPruneSize, _works.Count * 2);
        }

        _works.Add(new Work(task, owner, isStrict, isStopping));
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
            string owner = work.Owner is null ? "" : $" of {work.Owner}";
            string description = $"background work{owner} failed (seed {seed}) with {error.GetType().Name}: {error.Message}";
            if (work.IsStrict || FailsOnMeshErrors || !MayBeCausedByFault(error))
                return new InvalidOperationException($"{description}; if that is expected, catch the exception, or await the task", error);
            onTolerated?.Invoke(description);
        }

        return null;
    }

    public void Clear() => _works.Clear();

    private static bool IsCausedByStop(Work work, Exception error) =>
        error is OperationCanceledException || (error is MeshException { Code: MeshErrors.NotConnected } && work.IsStopping?.Invoke() == true);

    // Correct tests begin a call, inject a fault, and ignore how the call ends. No fault makes an argument invalid.
    private static bool MayBeCausedByFault(Exception error) =>
        error is MeshException { Code: not MeshErrors.TooLarge and string code } && !code.StartsWith("bad_", StringComparison.Ordinal);

    private sealed record Work(Task Task, string? Owner, bool IsStrict, Func<bool>? IsStopping);
}
