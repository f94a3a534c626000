using PeerPigeon.Hub;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>A simulated hub that runs the production hub actors.</summary>
public sealed class ShippedHub : SimulatedHub
{
    private readonly HubProcess _process;

    internal ShippedHub(SimulatedWorld world, HubProcess process, Uri address, ulong seed)
        : base(world, address, seed) => _process = process;

    /// <inheritdoc />
    public override bool IsOurs => true;

    /// <summary>The gate of the hub's current run.</summary>
    public HubGate Gate => _process.Gate;

    private protected override IMemoryHub Begin() => _process.Begin();

    private protected override void End() => _process.End();
}
