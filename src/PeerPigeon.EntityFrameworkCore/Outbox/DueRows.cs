namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Makes scheduled rows pending when they are due.</summary>
/// <remarks>No index covers the search, so a relay spends at most a twentieth of its time on it.</remarks>
internal sealed class DueRows(OutboxEnvironment environment)
{
    private const int IdleFactor = 20;

    private long? _searchedAt;
    private TimeSpan _pause;

    /// <returns>Whether it has searched, so that there may be pending rows now.</returns>
    public async Task<bool> ReleaseAsync(OutboxTable table, CancellationToken cancel)
    {
        TimeProvider time = environment.Time;
        if (_searchedAt is { } last && time.GetElapsedTime(last) < _pause)
            return false;

        long began = time.GetTimestamp();
        bool hasMore = await table.ReleaseDueAsync(time.GetUtcNow(), cancel);
        long pause = Math.Max(environment.Options.PollInterval.Ticks / 2, time.GetElapsedTime(began).Ticks * IdleFactor);
        _pause = hasMore ? TimeSpan.Zero : TimeSpan.FromTicks(Math.Min(pause, environment.Options.RetryDelay.Ticks));
        _searchedAt = time.GetTimestamp();
        return true;
    }
}
