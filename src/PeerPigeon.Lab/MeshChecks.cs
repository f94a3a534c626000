using Newtonsoft.Json.Linq;
using PeerPigeon.Lab.Programs;

namespace PeerPigeon.Lab;

/// <summary>One mesh of a running peer, which is a <c>pigeon</c> or a program.</summary>
/// <param name="GetLinksAsync">Returns its links, including those opened on demand, or the failure.</param>
internal sealed record ObservedPeer(PeerSnapshot Snapshot, Func<Task<(JToken? Links, string? Fault)>> GetLinksAsync);

/// <summary>The checks of the steps <c>linked</c>, <c>network</c> and <c>path</c>. Each returns its failure, or null if it passes.</summary>
internal sealed class MeshChecks(ProcessManager processes, CancellationToken stop)
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    public string? Check(LabStep.Linked step)
    {
        (List<ObservedPeer> peers, string? fault) = Observe(step.Peers, step.Room);
        if (fault is not null)
            return fault;
        return peers.Count > 0
            ? ConnectivityCheck.Check([.. peers.Select(peer => peer.Snapshot)])
            : throw new LabException("no peer is running; start one first");
    }

    public string? Check(LabStep.Network step)
    {
        (List<ObservedPeer> peers, string? fault) = Observe(step.Of, step.Room);
        PeerSnapshot? elsewhere = peers.Select(peer => peer.Snapshot).FirstOrDefault(peer => peer.Network != step.Name.Value);
        return fault ?? (elsewhere is null ? null : $"{elsewhere.Name} is in {elsewhere.Network ?? "no network yet"}");
    }

    public async Task<string?> CheckAsync(LabStep.Path step)
    {
        (List<ObservedPeer> peers, string? fault) = Observe([.. step.Between, .. step.And], step.Room);
        return fault ?? await LinkPathCheck.CheckAsync(Among(step.Between), Among(step.And.IsEmpty ? step.Between : step.And), step.Name);

        ObservedPeer[] Among(IReadOnlyList<string> names) =>
            [.. peers.Where(peer => names.Contains(peer.Snapshot.Name) || names.Contains(LabPlan.AllPeers))];
    }

    // A pigeon has one mesh, whatever the room.
    private (List<ObservedPeer> Peers, string? Fault) Observe(IEnumerable<string> names, string? room)
    {
        IReadOnlyList<SupervisedProcess> named = processes.FindAny(names);
        if (room is not null && !named.OfType<ProgramProcess>().Any())
            throw new LabException($"room = {room} applies only to peers with a command, and none of these has one; remove it, or check the names");

        List<ObservedPeer> peers = [];
        List<string?> faults = [];
        foreach (SupervisedProcess process in named)
        {
            if (process is LabProcess pigeon)
            {
                peers.Add(new(pigeon.Snapshot, () => pigeon.CommandAsync("peers", new() { ["all"] = true }, ReplyTimeout, stop)));
                continue;
            }

            (ReportedMesh? mesh, string? fault) = ((ProgramProcess)process).FindMesh(room);
            faults.Add(fault);
            if (mesh is not null)
                peers.Add(new(mesh.ToSnapshot(process.Name), () => Task.FromResult<(JToken?, string?)>((mesh.Links, null))));
        }

        return (peers, StepRunner.JoinFailures(faults));
    }
}
