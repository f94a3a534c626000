using System.Diagnostics.Tracing;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>Tells a deterministic runtime when its thread queues work to the thread pool or starts a real timer.</summary>
/// <remarks>.NET raises these events on the thread that causes them, and identifies the work or the timer by its hash code.</remarks>
internal sealed class RuntimeEvents : EventListener
{
    private const int WorkQueued = 30, WorkDequeued = 31, TimerStarted = 150;
    private const EventKeywords ThreadPoolAndTimers = (EventKeywords)0x12;

    private static readonly RuntimeEvents Instance = new();

    private bool _isListening;

    /// <summary>False in a program that was published without event sources.</summary>
    public static bool AreAvailable => Instance._isListening;

    /// <summary>The runtime whose work this thread runs, or has last run.</summary>
    [field: ThreadStatic]
    public static DeterministicRuntime? Runtime { get; set; }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name != "System.Diagnostics.Eventing.FrameworkEventSource")
            return;
        EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolAndTimers);
        _isListening = eventSource.IsEnabled();
        PrivateQueue.RefreshEvents();
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.EventId == WorkDequeued)
            WorkerTurn.OnDequeued(IdOf(eventData));
        else if (Runtime is not { Thread.IsInside: true } runtime)
            return;
        else if (eventData.EventId == WorkQueued)
            runtime.Pool?.OnQueued(IdOf(eventData));
        else if (eventData is { EventId: TimerStarted, Payload: [long id, 1, _, _, int dueTime, _] })
            runtime.RealTimers.OnStarted(id, TimeSpan.FromMilliseconds((uint)dueTime));
    }

    private static long IdOf(EventWrittenEventArgs work) => (long)work.Payload![0]!;
}
