namespace PeerPigeon.Simulation;

/// <summary>Checks that no actor throws, unless the scenario injected the fault.</summary>
internal sealed class NoFaults(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private int _seen;

    public override void Sample(DateTimeOffset now)
    {
        for (; _seen < World.Faults.Count; _seen++)
            Report($"fault {_seen}", World.Faults[_seen]);
    }
}
