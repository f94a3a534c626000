using System.Collections.Immutable;
using PeerPigeon.Lab.Machines;
using PeerPigeon.TestKit;

namespace PeerPigeon.Lab.Faults;

/// <summary>What the faults of one step may hit.</summary>
/// <param name="AllPeers">All peers of the lab.</param>
/// <param name="Machines">All machines of the lab.</param>
internal sealed record FaultTargets(ImmutableArray<LabHub> Hubs, ImmutableArray<LabPeer> AllPeers, ImmutableArray<LabMachine> Machines)
{
    /// <summary>The peers that the step names.</summary>
    public ImmutableArray<LabPeer> Peers { get; init; } = AllPeers;

    /// <summary>The machines whose lines may fail: those of <see cref="Peers"/>, unless they run a hub.</summary>
    public string[] PeerMachines => MachinesOf(Peers);

    /// <summary>The machines of these peers that run no hub.</summary>
    public string[] MachinesOf(IEnumerable<LabPeer> peers) =>
    [
        .. Machines
            .Where(machine => peers.Any(peer => machine.Runs.Contains(peer.Name)) && !Hubs.Any(hub => machine.Runs.Contains(hub.Name)))
            .Select(machine => machine.Name),
    ];

    /// <summary>Why a single kind of fault is impossible, and the remedy; null if it is possible.</summary>
    public string? FindObstacle(FaultKinds kind) => kind switch
    {
        FaultKinds.Crash or FaultKinds.Deployment or FaultKinds.HubOutage => null,
        FaultKinds.Pause => OperatingSystem.IsWindows() ? "needs Linux or macOS, where a process can be suspended; remove it" : null,
        FaultKinds.Partition or FaultKinds.OneWayPartition when MachinesOf(AllPeers).Length < 2 =>
            "needs peers on two machines that run no hub; describe them in lab.machines, or remove it",
        FaultKinds.Partition or FaultKinds.OneWayPartition or FaultKinds.LineOutage or FaultKinds.SlowLine or FaultKinds.PacketLoss =>
            PeerMachines.Length > 0 ? null : "needs one of its peers on a machine that runs no hub; describe it in lab.machines, or remove it",
        _ => "is not possible with real processes; remove it, and test it with a TestScenario",
    };
}
