using System.Diagnostics;

namespace PeerPigeon.Tests;

/// <summary>Polls for conditions that have no notification, such as the state of another process, server or thread.</summary>
internal static class Polling
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Polls until the result is not null.</summary>
    /// <param name="poll">Polls once.</param>
    /// <param name="within">The timeout, which only guards against a hang.</param>
    /// <param name="what">The awaited thing, for the failure message.</param>
    public static async Task<T> UntilAsync<T>(Func<Task<T?>> poll, TimeSpan within, string what) where T : class
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            if (await poll() is { } found)
                return found;
            if (Stopwatch.GetElapsedTime(start) > within)
                throw new TimeoutException($"no {what} within {within.TotalSeconds:0} s");
            await Task.Delay(Pause);
        }
    }

    /// <summary>Polls until the condition is true.</summary>
    public static Task UntilAsync(Func<bool> holds, TimeSpan within, string what) =>
        UntilAsync(() => Task.FromResult(holds() ? what : null), within, what);
}
