using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The state of a hub at one instant: its sessions, networks and registered hubs.</summary>
/// <param name="Connections">Accepted sessions.</param>
/// <param name="Networks">The number of non-empty networks, including unlisted ones.</param>
/// <param name="Hubs">The sessions that registered as hubs with a <see cref="HubProof"/>.</param>
/// <param name="Listed">The listed networks, sorted by name.</param>
public sealed record HubSnapshot(int Connections, int Networks, ImmutableArray<RegisteredHub> Hubs, ImmutableArray<NetworkListing> Listed);

/// <summary>A peer that is connected to the hub.</summary>
/// <param name="PeerId">Its id.</param>
/// <param name="ConnectedAt">When its socket was accepted.</param>
/// <param name="NetworkName">The network that it is in; null when that is unlisted, or when it is in none.</param>
/// <param name="IsInNetwork">Whether it is in a network, listed or not.</param>
public sealed record ConnectedPeer(PeerId PeerId, DateTimeOffset ConnectedAt, NetworkName? NetworkName, bool IsInNetwork);

/// <summary>A client that has registered as a hub with a <see cref="HubProof"/>.</summary>
/// <param name="PeerId">Its id.</param>
/// <param name="Network">The network that it announced.</param>
/// <param name="ConnectedAt">When its socket was accepted.</param>
/// <param name="RegisteredAt">When it registered.</param>
/// <param name="Data">Its announce data, without the proof.</param>
public sealed record RegisteredHub(PeerId PeerId, NetworkName Network, DateTimeOffset ConnectedAt, DateTimeOffset RegisteredAt, RawJson Data);
