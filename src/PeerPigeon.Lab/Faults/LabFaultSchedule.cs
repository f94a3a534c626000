using System.Collections.Immutable;
using System.Diagnostics;
using PeerPigeon.TestKit;

namespace PeerPigeon.Lab.Faults;

/// <summary>Draws the faults of one step, with the scenario runner's odds. They depend only on the seed and the lab file.</summary>
/// <param name="duration">The length of the step, at which every fault ends.</param>
internal sealed class LabFaultSchedule(FaultTargets targets, ulong seed, TimeSpan duration)
{
    private readonly FaultDraws _draws = new(seed);

    /// <param name="kinds">Kinds for which <see cref="FaultTargets.FindObstacle"/> finds nothing.</param>
    public ImmutableArray<LabFault> Draw(FaultKinds kinds, int count) => _draws.Schedule(kinds, count, Draw);

    private static string List(string[] names) => string.Join(", ", names);

    private LabFault Draw(FaultKinds kind)
    {
        (TimeSpan start, TimeSpan length) = _draws.Period(TimeSpan.Zero, duration);
        LabFault fault = kind switch
        {
            FaultKinds.Crash => OnOne(_draws.Pick(targets.Peers).Name, "crashes, and is down"),
            FaultKinds.Deployment => DrawDeployment(),
            FaultKinds.Pause => OnOne(_draws.Pick(targets.Peers).Name, "is paused"),
            FaultKinds.Partition => OnIsland("cut off from the other peers"),
            FaultKinds.OneWayPartition => OnIsland("unable to send to the other peers"),
            FaultKinds.LineOutage => DrawLineOutage(),
            FaultKinds.SlowLine => DrawSlowLine(),
            FaultKinds.PacketLoss => DrawPacketLoss(),
            FaultKinds.HubOutage => OnOne(_draws.Pick(targets.Hubs).Name, "is down"),
            _ => throw new UnreachableException($"{kind}"),
        };
        if (kind == FaultKinds.Deployment)
            length = FaultEffects.DeploymentStep * fault.Subjects.Length;
        TimeSpan left = duration - start;
        return fault with { Kind = kind, Start = start, Length = length < left ? length : left };
    }

    private static LabFault OnOne(string subject, string state) => new([subject], $"{subject} {state}");

    private LabFault DrawDeployment()
    {
        string[] replicas = [.. NetworkOf(_draws.Pick(targets.Peers)).Select(peer => peer.Name)];
        return new(replicas, $"a deployment restarts {List(replicas)}{(replicas.Length > 1 ? " in turn" : "")}");
    }

    private LabFault DrawLineOutage() =>
        OnOne(_draws.Pick(targets.PeerMachines), "is offline") with { From = [.. targets.Machines.Select(machine => machine.Name)] };

    private LabFault DrawSlowLine()
    {
        int kilobits = _draws.SlowLineKilobits();
        return OnOne(_draws.Pick(targets.PeerMachines), $"has a line of at most {kilobits} kbit/s") with { BitsPerSecond = kilobits * 1000 };
    }

    private LabFault DrawPacketLoss()
    {
        int percent = _draws.LossPercent();
        return new(targets.PeerMachines, $"{percent} % of the packets of {List(targets.PeerMachines)} are lost") { Loss = percent / 100.0 };
    }

    // Networks share no links, so a partition matters only if it splits one of them.
    private LabFault OnIsland(string state)
    {
        LabPeer[] isolable = [.. targets.Peers.Where(peer => targets.MachinesOf([peer]).Length > 0)];
        string[] members = targets.MachinesOf(NetworkOf(_draws.Pick(isolable)));
        string[] island = [.. _draws.Island(members).Order(StringComparer.Ordinal)];
        return new(island, $"{List(island)} {(island.Length == 1 ? "is" : "are")} {state}")
        {
            From = [.. targets.MachinesOf(targets.AllPeers).Except(island, StringComparer.Ordinal)],
        };
    }

    private IEnumerable<LabPeer> NetworkOf(LabPeer member) => targets.Peers.Where(peer => peer.Network == member.Network);
}
