namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Limits how many rooms use one database at once, so that they leave the pool's connections to the application.</summary>
internal sealed class DatabaseTurns(int limit)
{
    private readonly SharedByKey<SemaphoreSlim> _turns = new(() => new SemaphoreSlim(limit));

    /// <summary>Waits for a turn at the database that has an address. Dispose the result to end it.</summary>
    public async Task<IAsyncDisposable> WaitAsync(string address, CancellationToken cancel)
    {
        SharedByKey<SemaphoreSlim>.Rental turns = _turns.Rent(address);
        try
        {
            await turns.Value.WaitAsync(cancel);
            return new Turn(turns);
        }
        catch (OperationCanceledException)
        {
            await turns.DisposeAsync();
            throw;
        }
    }

    private sealed class Turn(SharedByKey<SemaphoreSlim>.Rental turns) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            turns.Value.Release();
            return turns.DisposeAsync();
        }
    }
}
