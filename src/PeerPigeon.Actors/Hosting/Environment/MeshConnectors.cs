using System.Collections.Immutable;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The ways in which one mesh reaches hubs and other peers.</summary>
/// <param name="Signaling">Opens hub connections.</param>
/// <param name="Links">The kinds of links, the preferred one first.</param>
/// <param name="Lan">Null if LAN discovery is off.</param>
/// <param name="ReleaseAsync">Frees what belongs to this mesh, after its actors have stopped.</param>
/// <param name="Traversal">Null on a simulated network.</param>
internal sealed record MeshConnectors(
    ISignalingConnector Signaling, ImmutableArray<ILinkTransport> Links, ILanPort? Lan, Func<ValueTask> ReleaseAsync, NatTraversal? Traversal = null);
