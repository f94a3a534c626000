using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Lab.Programs;

namespace PeerPigeon.Lab;

/// <summary>One mesh of a running peer, which is a <c>pigeon</c> or a program.</summary>
/// <param name="Home">The network that it returns to after a fallback.</param>
/// <param name="GetLinksAsync">Returns its links, including those opened on demand, or the failure.</param>
internal sealed record ObservedPeer(PeerSnapshot Snapshot, string Home, Func<Task<(JToken? Links, string? Fault)>> GetLinksAsync);

/// <summary>The checks of the steps <c>linked</c>, <c>unbroken</c>, <c>network</c> and <c>path</c>. Each returns its failure, or null.</summary>
internal sealed class MeshChecks(ProcessManager processes, CancellationToken stop)
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    public async Task<string?> CheckAsync(LabStep.Linked step)
    {
        (List<ObservedPeer> peers, string? fault) = Observe(step.Peers, step.Room);
        if (fault is not null)
            return fault;
        foreach (ObservedPeer peer in peers)
        {
            string expected = step.In?.Value ?? peer.Home;
            if (peer.Snapshot.Network is { } network && network != expected)
                return $"{peer.Snapshot.Name} is in {network} instead of {expected}";
        }

        return ConnectivityCheck.Check(await Task.WhenAll(peers.Select(peer => WithoutCutLinksAsync(peer, peers))));
    }

    public string? Check(LabStep.Unbroken step) => StepRunner.JoinFailures(processes.Find(step.Peers).Select(
        static peer => peer.LostLinks is > 0 and var lost ? $"{peer.Name} has lost {Counted.Of(lost, "link")}" : DescribeFrozen(peer)));

    public string? Check(LabStep.Network step)
    {
        (List<ObservedPeer> peers, string? fault) = Observe(step.Of, step.Room);
        PeerSnapshot? elsewhere = peers.Select(peer => peer.Snapshot).FirstOrDefault(peer => peer.Network != step.Name.Value);
        return fault ?? (elsewhere is null ? null : $"{elsewhere.Name} is in {elsewhere.Network ?? "no network yet"}");
    }

    public async Task<string?> CheckAsync(LabStep.Path step)
    {
        (List<ObservedPeer> peers, string? fault) = Observe([.. step.Between, .. step.And], step.Room);
        ObservedPeer[] these = Among(step.Between), those = Among(step.And.IsEmpty ? step.Between : step.And);
        IEnumerable<string> cuts =
            from one in these.Select(peer => peer.Snapshot.Name)
            from other in those.Select(peer => peer.Snapshot.Name)
            where IsCut(one, other, step.Name)
            select $"{one} is cut off from {other}";
        return fault ?? cuts.FirstOrDefault() ?? await LinkPathCheck.CheckAsync(these, those, step.Name);

        ObservedPeer[] Among(IReadOnlyList<string> names) =>
            [.. peers.Where(peer => names.Contains(peer.Snapshot.Name) || names.Contains(LabPlan.AllPeers))];
    }

    private static string? DescribeFrozen(SupervisedProcess process) => process.IsSuspended ? $"{process.Name} is frozen; thaw it first" : null;

    // A peer reports a link until it has timed out, long after a cut.
    private bool IsCut(string one, string other, string? path) =>
        processes.AreCutOff(one, other) && !(path == LinkPathCheck.Relay && processes.ReachesHub(one) && processes.ReachesHub(other));

    private async Task<PeerSnapshot> WithoutCutLinksAsync(ObservedPeer peer, List<ObservedPeer> all)
    {
        PeerSnapshot own = peer.Snapshot;
        PeerSnapshot[] beyondCut = [.. all.Select(other => other.Snapshot).Where(other => processes.AreCutOff(own.Name, other.Name))];
        if (beyondCut.Length == 0)
            return own;
        (JToken? links, _) = await peer.GetLinksAsync();
        IEnumerable<string> lost = beyondCut.Where(other => IsCut(own.Name, other.Name, PathTo(other))).Select(other => other.Id);
        return own with { Links = [.. own.Links.Except(lost)] };

        string? PathTo(PeerSnapshot other) => (string?)links?.FirstOrDefault(link => (string?)link["peerId"] == other.Id)?["path"];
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
            faults.Add(DescribeFrozen(process));
            if (process.IsSuspended)
                continue;
            if (process is LabProcess pigeon)
            {
                string home = processes.PeersOf([pigeon.Name]).Single().Network.Value;
                peers.Add(new(pigeon.Snapshot, home, () => pigeon.CommandAsync("peers", new() { ["all"] = true }, ReplyTimeout, stop)));
                continue;
            }

            (ReportedMesh? mesh, string? fault) = ((ProgramProcess)process).FindMesh(room);
            faults.Add(fault);
            if (mesh is not null)
                peers.Add(new(mesh.ToSnapshot(process.Name), mesh.Home, () => Task.FromResult<(JToken?, string?)>((mesh.Links, null))));
        }

        return (peers, StepRunner.JoinFailures(faults));
    }
}
