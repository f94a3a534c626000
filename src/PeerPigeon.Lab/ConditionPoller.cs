using System.Diagnostics;

namespace PeerPigeon.Lab;

/// <summary>
/// Polls the conditions that steps expect, and fails early if a process exits unexpectedly. A check returns its failure, or null if it passes.
/// </summary>
internal sealed class ConditionPoller(ProcessManager processes, CancellationToken stop)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until the check passes.</summary>
    /// <returns>The failure at the timeout; null if the check passed.</returns>
    public Task<string?> UntilAsync(Func<string?> check, TimeSpan within) => UntilAsync(() => Task.FromResult(check()), within);

    /// <inheritdoc cref="UntilAsync(Func{string?}, TimeSpan)" />
    public async Task<string?> UntilAsync(Func<Task<string?>> check, TimeSpan within)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            bool isLate = Stopwatch.GetElapsedTime(start) >= within;
            string? lost = processes.FindUnexpectedExit(), fault = lost ?? await check();
            if (fault is null || lost is not null || isLate)
                return fault;
            await Task.Delay(PollInterval, stop);
        }
    }

    /// <summary>Verifies that the check keeps passing for the given time.</summary>
    /// <returns>The first failure; null if there was none.</returns>
    public Task<string?> HoldsAsync(Func<string?> check, TimeSpan lasts) => HoldsAsync(() => Task.FromResult(check()), lasts);

    /// <inheritdoc cref="HoldsAsync(Func{string?}, TimeSpan)" />
    public async Task<string?> HoldsAsync(Func<Task<string?>> check, TimeSpan lasts)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            TimeSpan left = lasts - Stopwatch.GetElapsedTime(start);
            string? fault = processes.FindUnexpectedExit() ?? await check();
            if (fault is not null || left <= TimeSpan.Zero)
                return fault;
            await Task.Delay(left < PollInterval ? left : PollInterval, stop);
        }
    }
}
