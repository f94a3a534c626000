using Akka.Actor;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Notifies the monitor when a problem of the disk or the queues begins or ends.</summary>
/// <remarks>The storage actor and the durable actor share it, because a commit of one can end a fault that the other has seen.</remarks>
internal sealed class StorageProblems(MeshView view, IActorRef monitor)
{
    private readonly Lock _gate = new();
    private (bool Disk, bool Messages) _reported;

    public void Review()
    {
        lock (_gate)
        {
            (bool, bool) before = _reported;
            bool hasDiskProblem = view.StorageFault is not null || view.Documents.Snapshot.Shortage is not null;
            _reported = (Disk: hasDiskProblem, Messages: view.Queue.Snapshot.Warnings.Length > 0);
            if (_reported != before)
                monitor.Tell(new MonitorProtocol.Review(), ActorRefs.NoSender);
        }
    }
}
