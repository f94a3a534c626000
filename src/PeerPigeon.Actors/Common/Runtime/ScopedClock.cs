using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The clock of a component that can end before its actor does. Its timer keys are its own, and no callback runs after it has stopped.
/// </summary>
internal sealed class ScopedClock(IActorClock clock) : IActorClock
{
    private bool _isStopped;

    public MonotonicTime Now => clock.Now;

    public DateTimeOffset UtcNow => clock.UtcNow;

    public void Once(object key, TimeSpan delay, Action then) => clock.Once((this, key), delay, UnlessStopped(then));

    public void Every(object key, TimeSpan interval, Action then) => clock.Every((this, key), interval, () =>
    {
        if (_isStopped)
            Cancel(key);
        UnlessStopped(then)();
    });

    public void Next(Action then) => clock.Next(UnlessStopped(then));

    public bool IsRunning(object key) => clock.IsRunning((this, key));

    public void Cancel(object key) => clock.Cancel((this, key));

    public void Stop() => _isStopped = true;

    public Action UnlessStopped(Action then) => () =>
    {
        if (!_isStopped)
            then();
    };
}
