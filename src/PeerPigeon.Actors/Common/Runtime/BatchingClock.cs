using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>A clock whose deferred callbacks share one actor message. They keep their order, and none runs later than it would alone.</summary>
/// <remarks>A callback that is deferred by another one starts the next batch, so the actor's other messages get their turn.</remarks>
internal sealed class BatchingClock(IActorClock clock) : IActorClock
{
    private const int MaxBatch = 1024;

    private readonly Lock _gate = new();
    private List<Action>? _open;

    public MonotonicTime Now => clock.Now;

    public DateTimeOffset UtcNow => clock.UtcNow;

    public void Once(object key, TimeSpan delay, Action then) => clock.Once(key, delay, then);

    public void Every(object key, TimeSpan interval, Action then) => clock.Every(key, interval, then);

    /// <summary>Calls back after the current message, and after all callbacks that were deferred earlier. Thread-safe.</summary>
    public void Next(Action then)
    {
        lock (_gate)
        {
            if (_open is { Count: < MaxBatch })
                _open.Add(then);
            else
                Open([then]);
        }
    }

    public bool IsRunning(object key) => clock.IsRunning(key);

    public void Cancel(object key) => clock.Cancel(key);

    private void Open(List<Action> batch)
    {
        _open = batch;
        clock.Next(() => Run(batch));
    }

    private void Run(List<Action> batch)
    {
        lock (_gate)
        {
            if (_open == batch)
                _open = null;
        }

        foreach (Action then in batch)
            then();
    }
}
