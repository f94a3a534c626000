using Akka.Actor;

namespace PeerPigeon.TestKit;

/// <summary>Cancels a timer of the scheduler when the process that has set it ends. The scheduler only polls it.</summary>
/// <param name="own">The caller's means to cancel the timer, if any.</param>
internal sealed class ProcessCancelable(RuntimeTaskScheduler process, ICancelable? own) : ICancelable
{
    public bool IsCancellationRequested => process.HasEnded || own is { IsCancellationRequested: true };

    public CancellationToken Token => own?.Token ?? CancellationToken.None;

    public void Cancel() => own?.Cancel();

    public void Cancel(bool throwOnFirstException) => own?.Cancel(throwOnFirstException);

    public void CancelAfter(TimeSpan delay) => own?.CancelAfter(delay);

    public void CancelAfter(int millisecondsDelay) => own?.CancelAfter(millisecondsDelay);
}
