using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

// A replica with ShareStatePath runs a further mesh for each unused state directory in which messages wait.
internal sealed partial class MeshHost
{
    /// <summary>Null unless replicas share the state path, and until the mesh has started.</summary>
    public UnusedStateDirectories? UnusedDirectories { get; private set; }

    private void WatchUnusedDirectories(ActorSystem system, IActorRef supervisor)
    {
        if (_peer.State is not DiskStateDirectory { Shared: { } folder } own)
            return;
        UnusedDirectories = new(folder, own.Number, Drain, ReportUnusedDirectories, damage => MeshLog.RecordsDamaged.To(_log, damage));
        UnusedDirectories.Start(Timers);

        DirectoryDrain Drain(int number)
        {
            PeerOptions options = own.OptionsOf(number, Options) with { ShareStatePath = false, ProgramConnects = true, IsDrain = true };
            folder.AddDrainMark(number);
            MeshHost peer = CreateIn(_environment, options, _room);
            MeshLog.StateDirectoryDrained.To(_log, options.StatePath);
            return new DirectoryDrain(folder, number, peer, () => peer.StartAsync(system, supervisor, _shutdown!), _view);
        }
    }

    // The problem of a running drain has counts and ages, so not every change of it is logged.
    private void ReportUnusedDirectories(Diagnosis[] problems)
    {
        IReadOnlyList<Diagnosis> before = _view.Queue.Host.UnusedDirectories;
        foreach (Diagnosis problem in problems.Length > before.Count ? problems.Except(before) : [])
            MeshLog.MessagesStranded.To(_log, problem.ToString());
        _view.Queue.ChangeHost(host => host with { UnusedDirectories = [.. problems] });
        _view.Endpoints.Context?.Mesh.Monitor?.Tell(new MonitorProtocol.Review(), ActorRefs.NoSender);
    }
}
