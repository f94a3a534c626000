namespace PeerPigeon.Actors.Rooms;

/// <summary>Wakes a loop from another thread. The loop resets it before it looks for work, and so misses nothing.</summary>
internal sealed class WakeSignal
{
    private volatile TaskCompletionSource _set = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Signalled => _set.Task;

    public void Set() => _set.TrySetResult();

    public void Reset() => _set = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
}
