namespace PeerPigeon.Actors.Messaging;

/// <summary>Counts work in progress, and lets callers wait until there is none. It is thread-safe.</summary>
internal sealed class WorkCounter
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _idle;
    private int _count;

    public void Enter()
    {
        lock (_gate)
            _count++;
    }

    public void Exit()
    {
        lock (_gate)
        {
            _count--;
            if (_count > 0)
                return;
            _idle?.SetResult();
            _idle = null;
        }
    }

    public Task WhenIdle()
    {
        lock (_gate)
            return _count == 0 ? Task.CompletedTask : (_idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }
}
