using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A snapshot of the state of a mesh. Properties that also exist in <c>getStatus()</c> of PeerPigeon 1.1.3 have the same names.</summary>
public sealed partial record MeshStatus
{
    /// <summary>The id of this peer.</summary>
    public required PeerId PeerId { get; init; }

    /// <summary>The name of this peer, from <see cref="MeshOptions.Name"/>.</summary>
    public string? Name { get; init; }

    /// <summary>The tags of this peer, from <see cref="MeshOptions.Tags"/>.</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = MemberProfile.NoTags;

    /// <summary>Whether this peer is a server, a leaf or an ordinary member.</summary>
    public NodeType NodeType { get; init; }

    /// <summary>Whether the hub connection is open and the hub has accepted this peer.</summary>
    public bool Connected { get; init; }

    /// <summary>The hub that the mesh is connected to or will connect to.</summary>
    public Uri? SignalingUrl { get; init; }

    /// <summary>The active network.</summary>
    public NetworkName NetworkName { get; init; }

    /// <summary>The home network.</summary>
    public NetworkName OriginalNetworkName { get; init; }

    /// <summary>Whether the peer has fallen back from its home network to the global network.</summary>
    public bool IsInFallbackMode { get; init; }

    /// <summary>Whether the peer may fall back to the global network.</summary>
    public bool AllowGlobalFallback { get; init; }

    /// <summary>The number of open links.</summary>
    public int ConnectedCount { get; init; }

    /// <summary>The number of links that are open or being opened.</summary>
    public int TotalPeerCount { get; init; }

    /// <summary>The number of open links for busy sessions and streams. They are not included in <see cref="ConnectedCount"/>.</summary>
    /// <remarks>A change raises no event.</remarks>
    public int OnDemandLinkCount { get; init; }

    /// <summary>The bytes sent and received since the mesh started, for own traffic, forwarding and upkeep.</summary>
    /// <remarks>A change raises no event.</remarks>
    public MeshTraffic Traffic { get; init; }

    /// <summary>The number of links below which the mesh looks for more peers without pausing.</summary>
    public int MinPeers { get; init; }

    /// <summary>The maximum number of links, not counting reserve links.</summary>
    public int MaxPeers { get; init; }

    /// <summary>The number of peers discovered in the active network.</summary>
    public int DiscoveredCount { get; init; }

    /// <summary>Whether the mesh connects when the host starts.</summary>
    public bool AutoConnect { get; init; }

    /// <summary>Whether the mesh links with peers that it discovers.</summary>
    public bool AutoDiscovery { get; init; }

    /// <summary>Whether a mesh at its link limit evicts a distant neighbour in favour of a closer peer.</summary>
    public bool EvictionStrategy { get; init; }

    /// <summary>Whether the mesh chooses its neighbours by the XOR distance between ids.</summary>
    public bool XorRouting { get; init; }

    /// <summary>The state of the hub connection.</summary>
    public HubStatus Hub { get; init; } = new(Connected: false, Url: null, HomeCount: null);

    /// <summary>
    /// The number of members that this peer reaches through <see cref="MeshOptions.LanDiscovery"/>; null if that is off. In a large LAN, a peer
    /// contacts only some of the members, and learns of the others through them.
    /// </summary>
    public int? LanPeerCount { get; init; }

    /// <summary>
    /// The number of durable messages from or to this peer, including dead letters, that it has stored in each of its former home networks. They
    /// wait until the peer returns to that network.
    /// </summary>
    public IReadOnlyDictionary<string, int> WaitingInOtherNetworks { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>
    /// Damage to the state directory that may have cost data, each with its time, its file and what was kept. The list survives restarts, until
    /// <see cref="IPeerPigeonMesh.ClearStorageLossesAsync"/> empties it.
    /// </summary>
    /// <remarks>A change raises no event.</remarks>
    public ImmutableArray<string> StorageLosses { get; init; } = [];

    /// <summary>The TCP ports that this peer exposes or forwards.</summary>
    public ImmutableArray<Port> Ports { get; init; } = [];

    /// <summary>Whether the mesh relies on LAN discovery, and has no hub to connect to.</summary>
    internal bool IsLanOnly => LanPeerCount is not null && SignalingUrl is null;

    /// <summary>Whether the mesh is meant to connect by itself, but has neither a hub nor LAN discovery.</summary>
    internal bool LacksDiscovery => AutoConnect && SignalingUrl is null && LanPeerCount is null;

    /// <summary>An exposed or forwarded TCP port, with its figures since the start.</summary>
    /// <param name="Service">The service's name.</param>
    /// <param name="Address">Where an exposed service is connected to, or where a forwarded port listens.</param>
    /// <param name="Member">The name or id to which a port is forwarded; null for an exposed one.</param>
    [SuppressMessage("Design", "CA1034", Justification = "It means nothing without the status.")]
    public sealed record Port(string Service, string Address, string? Member)
    {
        /// <summary>The connections that are open.</summary>
        public int Connections { get; init; }

        /// <summary>All connections.</summary>
        public long TotalConnections { get; init; }

        /// <summary>Those that could not be opened, or whose stream broke.</summary>
        public long FailedConnections { get; init; }

        /// <summary>The bytes that were sent to members.</summary>
        public long BytesSent { get; init; }

        /// <summary>The bytes that were received from members.</summary>
        public long BytesReceived { get; init; }
    }

    /// <summary>The state of the fallback from the home network to the global network.</summary>
    public FallbackStatus Fallback { get; init; } = new(FallbackPhase.Home, HomePeers: null, Since: null, NextCheck: null);

    /// <summary>
    /// Known peers for which the last link attempt failed, at most 32 per network. An entry is removed when a link opens, when the peer leaves, or
    /// five minutes after the last attempt.
    /// </summary>
    public ImmutableArray<UnreachablePeer> UnreachablePeers { get; init; } = [];

    /// <summary>Whether direct messages to members that have keys are encrypted end to end. False if this peer has no key of its own.</summary>
    public bool EncryptsDirectMessages { get; init; }

    /// <summary>A human-readable description of who can join the home network and read its messages.</summary>
    public string Privacy => OriginalNetworkName.IsPrivate
        ? "private: only peers with the network key can join and read"
        : EncryptsDirectMessages
            ? "open: anyone who knows the network's name can join and read; direct messages are encrypted end to end "
                + "only once the recipient's key is known"
            : "open: anyone who knows the network's name can join and read, including direct messages, "
                + "because this peer has an explicit id and no key";

    /// <summary>
    /// The DTLS implementation that encrypts WebRTC links: <c>openssl</c> or <c>managed</c>. Null before the mesh starts, if WebRTC is disabled, or
    /// with a custom WebRTC stack.
    /// </summary>
    public string? Dtls { get; init; }

    /// <summary>Whether the mesh was asked to connect and has not been asked to disconnect since. It stays true during reconnect back-off.</summary>
    public bool IsActive { get; init; }
}

/// <summary>The state of the hub connection of a mesh.</summary>
/// <param name="Connected">Whether the connection is open.</param>
/// <param name="Url">The hub that the mesh is connected to or will connect to.</param>
/// <param name="HomeCount">The hub's count of peers in the home network, including this peer. Null if the hub does not report counts.</param>
public sealed record HubStatus(bool Connected, Uri? Url, int? HomeCount)
{
    /// <summary>Whether the last address tried is this peer's own, which makes it the first peer of a network without a hub.</summary>
    public bool IsOwnAddress { get; init; }

    /// <summary>Whether the last attempt has failed because the token is wrong or missing.</summary>
    internal bool HasRefusedToken { get; init; }
}

/// <summary>A peer that is known in a network, but to which no link could be opened.</summary>
/// <param name="PeerId">The id of the peer.</param>
/// <param name="NetworkName">The network.</param>
/// <param name="Cause">A human-readable description of the likely cause.</param>
/// <param name="Remedy">A human-readable suggestion for fixing it.</param>
public sealed record UnreachablePeer(PeerId PeerId, NetworkName NetworkName, string Cause, string Remedy);

/// <summary>The state of a peer's fallback from its home network to the global network.</summary>
/// <param name="State">The current phase.</param>
/// <param name="HomePeers">The number of other peers in the home network, excluding unreachable ones. Null if currently unknown.</param>
/// <param name="Since">The start of the phase, in milliseconds since the Unix epoch. Null before the mesh has connected.</param>
/// <param name="NextCheck">The next deadline at which the phase may change, in milliseconds since the Unix epoch. Null if only an event can change
/// it.</param>
public sealed record FallbackStatus(FallbackPhase State, int? HomePeers, long? Since, long? NextCheck)
{
    /// <summary>The number of home network peers that are excluded from <see cref="HomePeers"/> because no link to them could be opened.</summary>
    public int UnreachableHomePeers { get; init; }
}

/// <summary>A remote peer and the state of the link to it.</summary>
/// <param name="PeerId">The id of the peer.</param>
/// <param name="NetworkName">The network of the link.</param>
/// <param name="Status"><c>connecting</c> or <c>connected</c>.</param>
/// <param name="Direction"><c>outgoing</c> if this mesh made the offer, else <c>incoming</c>.</param>
/// <param name="Link">The kind of link: <c>direct</c>, <c>memory</c> or <c>webrtc</c>.</param>
/// <param name="ConnectedAt">When the link opened, milliseconds since the Unix epoch; null while connecting.</param>
/// <param name="Agent">The software name that the peer announced, or null.</param>
/// <param name="BytesIn">The total size of the frames received, in bytes.</param>
/// <param name="BytesOut">The total size of the frames sent, in bytes.</param>
public sealed record MeshPeer(
    PeerId PeerId, NetworkName NetworkName, string Status, string Direction, string Link, long? ConnectedAt, string? Agent, long BytesIn,
    long BytesOut)
{
    internal const string DirectPath = "direct", RelayPath = "relay";

    /// <summary><c>direct</c>, or <c>relay</c> while the hub or a TURN server relays the link. It can change while the link is open.</summary>
    public string Path { get; init; } = DirectPath;

    /// <summary>
    /// Whether the peer authenticated its id with its key when the link opened. If false, binary messages and streams on this link may come from an
    /// impostor. Legacy peers and peers with an explicit id have no key.
    /// </summary>
    public bool IsProven { get; init; }

    /// <summary>Whether the link was opened for a busy session or a stream. Such a link carries no gossip, and closes when it is idle.</summary>
    public bool IsOnDemand { get; init; }

    /// <summary>The smoothed round-trip time of the path, in milliseconds; null while it has not been measured.</summary>
    public double? RttMs { get; init; }

    /// <summary>
    /// Why the link avoids a path that answers connectivity checks, or sends smaller packets on it: a small MTU, or a firewall that drops DTLS.
    /// Null if there is no such fault.
    /// </summary>
    public string? PathFault { get; init; }

    /// <summary>How to repair <see cref="PathFault"/>; null if there is none.</summary>
    public string? PathRemedy { get; init; }
}
