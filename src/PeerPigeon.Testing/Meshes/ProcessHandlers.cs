using PeerPigeon.Actors.Mesh;

namespace PeerPigeon.TestKit;

/// <summary>Runs the event handlers of a simulated process inline, until it has crashed.</summary>
internal sealed class ProcessHandlers(RuntimeTaskScheduler process) : IHandlers
{
    public bool IsHandling => false;

    public void Run(Action handler) => TryRun(handler);

    public bool TryRun(Action handler)
    {
        if (!process.HasEnded)
            handler();
        return true;
    }

    public Task<bool> FlushAsync(TimeSpan bound) => Task.FromResult(true);
}
