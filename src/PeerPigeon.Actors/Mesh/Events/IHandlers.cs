namespace PeerPigeon.Actors.Mesh;

/// <summary>Runs the application's event handlers one at a time, in order.</summary>
internal interface IHandlers
{
    /// <summary>Whether the current thread is running a handler. If so, it must not wait for anything that waits for that handler.</summary>
    bool IsHandling { get; }

    /// <summary>Queues a handler to run after all earlier ones have returned.</summary>
    /// <param name="handler">Must not throw.</param>
    void Run(Action handler);

    /// <summary>Queues a handler unless the queue is full.</summary>
    /// <returns>Whether it was queued.</returns>
    bool TryRun(Action handler);

    /// <summary>Waits until all currently queued handlers have run. Do not await it in a handler.</summary>
    /// <param name="bound">The timeout, since a handler may never return.</param>
    /// <returns>Whether they ran within the timeout.</returns>
    Task<bool> FlushAsync(TimeSpan bound);
}

/// <summary>Runs each handler inline on the calling actor. Used in virtual time, which has a single thread.</summary>
internal sealed class InlineHandlers : IHandlers
{
    public static readonly InlineHandlers Instance = new();

    private InlineHandlers()
    {
    }

    public bool IsHandling => false;

    public void Run(Action handler) => handler();

    public bool TryRun(Action handler)
    {
        handler();
        return true;
    }

    public Task<bool> FlushAsync(TimeSpan bound) => Task.FromResult(true);
}
