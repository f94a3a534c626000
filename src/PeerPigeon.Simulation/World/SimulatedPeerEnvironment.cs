using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Internal;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>The environment of one run of a <see cref="SimulatedPeer"/>, with links and hub connections that the checkers observe.</summary>
internal sealed class SimulatedPeerEnvironment(SimulatedPeer peer) : VirtualEnvironment(peer.Host.Runtime, peer.Key, peer.Host.Verifier, peer.State)
{
    private readonly Func<Random> _newRandom = peer.World.NewRandomFor(peer);
    private readonly SeededRandom? _storageRandom = peer.StorageSeed is { } seed ? new SeededRandom(seed) : null;
    private ILinkTransport _links = null!;

    // A run has up to ten thousand peers, and its checkers read their counters directly.
    public override bool ReportsMetrics => false;

    public override Uri DefaultHub => peer.Hub.Address;

    public override ImmutableSortedSet<PeerId> FormerIds => peer.FormerIds;

    protected override TimeSpan ClockOffset => peer.ClockSkew;

    private static bool IsInStorageActor => InternalCurrentActorCellKeeper.Current?.Self.Path.Name == "storage";

    public override IHandlers CreateHandlers() => InlineHandlers.Instance;

    public override Random NewRandom() => _storageRandom is not null && IsInStorageActor ? _storageRandom.Fork() : _newRandom();

    // The links belong to the world, which may run on another thread, so they are released by the crash that ends every run.
    public override Task<MeshConnectors> OpenConnectorsAsync(ActorSystem system, PeerPigeonMesh mesh, PeerOptions options, MeshSettings settings)
    {
        _links = peer.World.Links.CreateTransport(peer.Id);
        ISignalingConnector hubs = peer.Host.Adapt(new TappedSignaling(peer.World, peer));
        ILinkTransport links = peer.Host.Adapt(new TappedTransport(peer.World, peer, _links));
        return Task.FromResult(new MeshConnectors(hubs, [links], Lan: null, ReleaseAsync: static () => ValueTask.CompletedTask));
    }

    public override MeshPorts Adapt(MeshPorts ports) => ports with { Documents = ChooseDocuments(ports) };

    /// <summary>Ends all links without a goodbye.</summary>
    public void CutLinks() => peer.World.Links.Crash(_links);

    // The documents survive a crash also without a state directory, unless the scenario has taken the disk away.
    private IDocumentStorage ChooseDocuments(MeshPorts ports)
    {
        if (peer.Memory is not null)
            return peer.Memory;
        return peer.Options.StatePath is null ? peer.Disk.Open() : ports.Documents;
    }
}
