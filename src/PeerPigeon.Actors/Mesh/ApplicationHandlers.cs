using Akka.Event;

namespace PeerPigeon.Actors;

/// <summary>Calls the application's handlers. What it does there is its own affair: neither a fault nor a wait there costs it the mesh.</summary>
/// <param name="mesh">Counts what is left out.</param>
/// <param name="handlers">Where they run.</param>
/// <param name="log">Gets what they throw.</param>
internal sealed class ApplicationHandlers(MeshContext mesh, IHandlers handlers, ILoggingAdapter log)
{
    private bool _leavesOut;

    /// <summary>Tells what the mesh says of itself. No window bounds that, so some of it is left out while too much waits.</summary>
    public void Tell(Action raise)
    {
        if (handlers.TryRun(() => Guard(raise, MeshLog.HandlerThrew)))
        {
            _leavesOut = false;
            return;
        }

        mesh.Counters.Drop(DropReason.EventLeftOut);
        if (!_leavesOut)
            MeshLog.EventsLeftOut.To(log, mesh.Settings.EventsWaiting);
        _leavesOut = true;
    }

    /// <summary>Calls a subscriber in turn with the other handlers.</summary>
    public Action<DhtChange> InTurn(Action<DhtChange> changed) => new ChangeTeller(
        handlers, change => Guard(() => changed(change), MeshLog.SubscriberThrew), () => mesh.Counters.Drop(DropReason.EventLeftOut)).Tell;

    private void Guard(Action raise, LogLine fault)
    {
        try
        {
            raise();
        }
        catch (Exception error)
        {
            fault.To(log, error);
        }
    }
}
