using System.Globalization;
using PeerPigeon.TestKit;

namespace PeerPigeon.Lab.Faults;

/// <summary>One entry of the schedule of a <c>faults</c> step. Its start counts from that of the step.</summary>
/// <param name="Subjects">The processes that it hits, or the machines if it is a fault of the network.</param>
internal sealed record LabFault(string[] Subjects, string Description) : ScheduledFault(Subjects, Description)
{
    /// <summary>The kinds that kill, stop or suspend peers.</summary>
    public const FaultKinds OfPeers = FaultKinds.Crash | FaultKinds.Deployment | FaultKinds.Pause;

    /// <summary>The kinds that change the lines of machines.</summary>
    public const FaultKinds OfLines = FaultKinds.SlowLine | FaultKinds.PacketLoss;

    /// <summary>The machines on the other side of a partition or an outage.</summary>
    public IReadOnlyList<string> From { get; init; } = [];

    /// <summary>The bandwidth of a slow line; null for other kinds.</summary>
    public long? BitsPerSecond { get; init; }

    /// <summary>The share of packets that are lost, 0 to 1.</summary>
    public double Loss { get; init; }

    // A real process cannot be suspended while it is down.
    protected override bool ConflictsWith(FaultKinds other) => Kind == other || (OfPeers.HasFlag(Kind) && OfPeers.HasFlag(other));
}

/// <summary>A fault that was injected, with the times since the start of the lab.</summary>
/// <param name="Took">The time until it was undone, or until its step failed.</param>
internal sealed record InjectedFault(LabFault Fault, TimeSpan At, TimeSpan Took)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"#{Fault.Number} {Fault.Kind} at {At.TotalSeconds:0.0} s for {Took.TotalSeconds:0.0} s: {Fault.Description}");
}
