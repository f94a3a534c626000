namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Makes rows pending that wait in the table: the scheduled ones when they are due, and those that 0.6.0 could not read.</summary>
/// <remarks>No index covers either search, so a relay spends at most a twentieth of its time on them.</remarks>
internal sealed class HeldRows(OutboxEnvironment environment)
{
    private const int IdleFactor = 20;

    private long? _searchedAt;
    private TimeSpan _pause;

    /// <summary>Whether rows may be left that have to be pending before any later one is sent.</summary>
    public bool HasMoreToResume { get; private set; }

    /// <returns>Whether it has searched, so that there may be pending rows now.</returns>
    public async Task<bool> ReleaseAsync(OutboxTable table, RowKinds kinds, CancellationToken cancel)
    {
        HasMoreToResume = false;
        TimeProvider time = environment.Time;
        bool isPausing = _searchedAt is { } last && time.GetElapsedTime(last) < _pause;
        if (isPausing || kinds is { HasFailed: false, HasScheduled: false })
            return false;

        long began = time.GetTimestamp();
        HasMoreToResume = kinds.HasFailed && await table.ResumeUnreadAsync(cancel);
        bool hasMoreDue = kinds.HasScheduled && await table.ReleaseDueAsync(time.GetUtcNow(), cancel);
        long pause = Math.Max(environment.Options.PollInterval.Ticks / 2, time.GetElapsedTime(began).Ticks * IdleFactor);
        _pause = HasMoreToResume || hasMoreDue ? TimeSpan.Zero : TimeSpan.FromTicks(Math.Min(pause, environment.Options.RetryDelay.Ticks));
        _searchedAt = time.GetTimestamp();
        return true;
    }
}
