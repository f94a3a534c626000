using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Lets transactions take turns without blocking threads. It only avoids contention; the database keeps them correct.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle has nothing to release.")]
internal sealed class TransactionQueue(TimeProvider time)
{
    /// <summary>A turn ends after this time, or when it is cancelled, so that an effect that hangs does not stop the inbox.</summary>
    private static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Runs a transaction after the exclusive ones that are waiting. While an exclusive one runs, no other one starts.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> transaction, bool isExclusive, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        if (!isExclusive)
        {
            _turn.Release();
            return await transaction();
        }

        var hasEnded = false;
        try
        {
            await using ITimer limit = time.CreateTimer(_ => EndTurn(), null, MaxTurn, Timeout.InfiniteTimeSpan);
            await using CancellationTokenRegistration registration = cancel.Register(EndTurn);
            return await transaction();
        }
        finally
        {
            EndTurn();
        }

        void EndTurn()
        {
            if (!Interlocked.Exchange(ref hasEnded, true))
                _turn.Release();
        }
    }
}
