using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs the tasks that pending rows do not depend on. One that fails waits for <c>RetryDelay</c>, while the others go on.</summary>
/// <remarks>It belongs to one loop, and is not thread-safe.</remarks>
internal sealed class Maintenance(OutboxEnvironment environment)
{
    private readonly Dictionary<MaintenanceTask, LastError> _failures = [];

    public bool HasFailures => _failures.Count > 0;

    private TimeSpan RetryDelay => environment.Options.RetryDelay;

    /// <summary>Whether a task has failed, and is not due again yet.</summary>
    public bool IsPaused(MaintenanceTask task) => _failures.GetValueOrDefault(task) is { } last && AgeOf(last) < RetryDelay;

    /// <param name="task">Names the task.</param>
    /// <param name="db">The context that it uses, and that the next task gets.</param>
    /// <param name="run">Returns whether more work is ready.</param>
    /// <param name="stop">Ends the loop.</param>
    /// <returns>The result of <paramref name="run"/>; false if it has failed, or still waits after a failure.</returns>
    public async Task<bool> RunAsync(MaintenanceTask task, DbContext db, Func<Task<bool>> run, CancellationToken stop)
    {
        if (IsPaused(task))
            return false;
        try
        {
            bool hasMore = await run();
            _failures.Remove(task);
            return hasMore;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            // The next task would try to save its rows.
            db.ChangeTracker.Clear();
            LastError? last = _failures.GetValueOrDefault(task);
            LastError failure = new(error, environment.Time.GetTimestamp());
            _failures[task] = failure with { IsLogged = last is { IsLogged: true } && last.Reason == failure.Reason };
            return false;
        }
    }

    /// <summary>The same for a task that does all its work at once.</summary>
    public Task RunWholeAsync(MaintenanceTask task, DbContext db, Func<Task> run, CancellationToken stop)
    {
        return RunAsync(task, db, RunOnceAsync, stop);

        async Task<bool> RunOnceAsync()
        {
            await run();
            return false;
        }
    }

    /// <summary>Logs the new failures. Call it after a step that has succeeded, so that an outage is not also reported for each task.</summary>
    /// <returns>A problem for each task that is failing.</returns>
    public Diagnosis[] Report()
    {
        List<Diagnosis> problems = [];
        foreach ((MaintenanceTask task, LastError failure) in _failures.ToArray())
        {
            // Nobody has repeated it, so its rows are gone, or another instance has the lease.
            if (AgeOf(failure) > 2 * RetryDelay)
            {
                _failures.Remove(task);
                continue;
            }

            if (!failure.IsLogged)
                environment.Logger.OutboxTaskFailed(failure.Error, task.Action, RetryDelay);
            _failures[task] = failure with { IsLogged = true };
            problems.Add(new($"the outbox cannot {task.Action}: {failure.Reason}", "see log event 2212"));
        }

        return [.. problems];
    }

    private TimeSpan AgeOf(LastError failure) => environment.Time.GetElapsedTime(failure.At);

    private sealed record LastError(Exception Error, long At)
    {
        public bool IsLogged { get; init; }

        public string Reason => Error.GetBaseException().Message;
    }
}
