namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>Polls for a condition outside the page that raises no event.</summary>
internal static class Until
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    public static Task HoldsAsync(Func<bool> condition, string what) => HoldsAsync(() => Task.FromResult(condition()), what);

    /// <inheritdoc cref="HoldsAsync(Func{bool}, string)" />
    public static async Task HoldsAsync(Func<Task<bool>> condition, string what)
    {
        using CancellationTokenSource over = new(WaitTimeout);
        while (!await condition())
        {
            if (over.IsCancellationRequested)
                throw new TimeoutException($"no {what} within {WaitTimeout.TotalSeconds} s");
            await Task.Delay(20);
        }
    }
}
