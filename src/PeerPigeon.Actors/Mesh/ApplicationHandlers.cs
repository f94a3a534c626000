using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Invokes the application's event handlers, so that a handler that throws or blocks does not affect the mesh.</summary>
/// <param name="mesh">Counts dropped events.</param>
/// <param name="handlers">The queue on which handlers run.</param>
/// <param name="log">Receives the exceptions of handlers.</param>
internal sealed class ApplicationHandlers(MeshContext mesh, IHandlers handlers, ILoggingAdapter log)
{
    private bool _isDropping;

    /// <summary>Queues a status event. No receive window bounds these events, so they are dropped while the queue is full.</summary>
    public void Enqueue(Action raise)
    {
        if (handlers.TryRun(() => Guard(raise, MeshLog.HandlerThrew)))
        {
            _isDropping = false;
            return;
        }

        mesh.Counters.Drop(DropReason.EventLeftOut);
        if (!_isDropping)
            MeshLog.EventsLeftOut.To(log, mesh.Settings.EventsWaiting);
        _isDropping = true;
    }

    /// <summary>Wraps a record subscriber so that it runs on the same queue as the other handlers.</summary>
    public Action<DhtChange> WrapSubscriber(Action<DhtChange> changed) => new RecordChangeNotifier(
        handlers, change => Guard(() => changed(change), MeshLog.SubscriberThrew), () => mesh.Counters.Drop(DropReason.EventLeftOut)).Notify;

    private void Guard(Action raise, LogLine fault)
    {
        try
        {
            raise();
        }
        catch (Exception error)
        {
            ApplicationFaults.Report(error);
            fault.To(log, error);
        }
    }
}
