using Akka.Actor;

namespace PeerPigeon.Actors.Common;

/// <summary>A work item of the scheduler, which runs once or periodically.</summary>
/// <param name="cancelable">Cancels it; null if it cannot be cancelled.</param>
internal abstract class ScheduledWork(ICancelable? cancelable)
{
    /// <summary>The due time, in ticks since the system started.</summary>
    public long Due { get; set; }

    /// <summary>The repeat interval in ticks; 0 if it runs once.</summary>
    public long Interval { get; set; }

    /// <summary>The number of its current entry in the timer heap; 0 if it has none.</summary>
    public long Entry { get; set; }

    /// <summary>Whether it was cancelled. This must be polled, because Akka.NET does not notify its scheduler.</summary>
    public bool IsCancelled => cancelable is { IsCancellationRequested: true };

    /// <summary>Runs the work item.</summary>
    public abstract void Run();

    /// <summary>Clears the current entry if it is the one that left the heap.</summary>
    public void Leave(long entry)
    {
        if (Entry == entry)
            Entry = 0;
    }
}

/// <summary>A scheduled message.</summary>
internal sealed class ScheduledTell(ICanTell receiver, object message, IActorRef? sender, ICancelable? cancelable) : ScheduledWork(cancelable)
{
    /// <inheritdoc />
    public override void Run() => receiver.Tell(message, sender);
}

/// <summary>A scheduled action.</summary>
internal sealed class ScheduledAction(Action action, ICancelable? cancelable) : ScheduledWork(cancelable)
{
    /// <inheritdoc />
    public override void Run() => action();
}
