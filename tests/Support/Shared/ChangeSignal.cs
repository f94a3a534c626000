namespace PeerPigeon.Tests;

/// <summary>Lets a test await what another thread changes.</summary>
internal sealed class ChangeSignal
{
    private TaskCompletionSource _next = New();

    /// <summary>Signals a change.</summary>
    public void Notify() => Interlocked.Exchange(ref _next, New()).SetResult();

    /// <summary>Waits until a condition is true. It is checked now and after each change.</summary>
    /// <param name="holds">The condition.</param>
    /// <param name="within">The timeout, which only guards against a hang.</param>
    /// <param name="missing">Builds the failure message.</param>
    public async Task UntilAsync(Func<bool> holds, TimeSpan within, Func<string> missing)
    {
        using CancellationTokenSource late = new(within);
        while (true)
        {
            Task next = Volatile.Read(ref _next).Task;
            if (holds())
                return;
            try
            {
                await next.WaitAsync(late.Token);
            }
            catch (OperationCanceledException over)
            {
                throw new TimeoutException($"{missing()}, after {within.TotalSeconds:0} s", over);
            }
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
