using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The state of a mesh. The first members are those of 1.1.3's <c>getStatus()</c>, under the same names.</summary>
public sealed record MeshStatus
{
    /// <summary>The id of this peer.</summary>
    public required PeerId PeerId { get; init; }

    /// <summary>Whether the hub accepted this peer and the connection stands.</summary>
    public bool Connected { get; init; }

    /// <summary>The hub in use or wanted.</summary>
    public Uri? SignalingUrl { get; init; }

    /// <summary>The active network.</summary>
    public NetworkName NetworkName { get; init; }

    /// <summary>The home network.</summary>
    public NetworkName OriginalNetworkName { get; init; }

    /// <summary>Whether the active network is the global one in place of home.</summary>
    public bool IsInFallbackMode { get; init; }

    /// <summary>Whether the peer may fall back.</summary>
    public bool AllowGlobalFallback { get; init; }

    /// <summary>Open links.</summary>
    public int ConnectedCount { get; init; }

    /// <summary>Open links and links being opened.</summary>
    public int TotalPeerCount { get; init; }

    /// <summary>Links below which the mesh looks for more.</summary>
    public int MinPeers { get; init; }

    /// <summary>Links that the mesh keeps at most, but for its reserve.</summary>
    public int MaxPeers { get; init; }

    /// <summary>Peers of the active network that the mesh has heard of.</summary>
    public int DiscoveredCount { get; init; }

    /// <summary>Whether the mesh connects at start.</summary>
    public bool AutoConnect { get; init; }

    /// <summary>Whether the mesh links with peers that it discovers.</summary>
    public bool AutoDiscovery { get; init; }

    /// <summary>Whether a full mesh gives up a far link for a near peer.</summary>
    public bool EvictionStrategy { get; init; }

    /// <summary>Whether near means near by XOR of ids.</summary>
    public bool XorRouting { get; init; }

    /// <summary>What the mesh knows of its hub.</summary>
    public HubStatus Hub { get; init; } = new(Connected: false, Url: null, HomeCount: null);

    /// <summary>Where the peer stands between home and the global network.</summary>
    public FallbackStatus Fallback { get; init; } = new(FallbackPhase.Home, HomePeers: null, Since: null, NextCheck: null);

    /// <summary>
    /// Known peers to which the last attempt to link failed, at most 32 per network. An entry ends when a link opens or the peer leaves, or
    /// five minutes after the last attempt.
    /// </summary>
    public ImmutableArray<UnreachablePeer> UnreachablePeers { get; init; } = [];

    /// <summary>Whether members with keys get direct messages that only they can read. Without a key of its own a peer cannot encrypt any.</summary>
    public bool EncryptsDirectMessages { get; init; }

    /// <summary>Who can join the home network and read what is said there, in words.</summary>
    public string Privacy => OriginalNetworkName.IsPrivate
        ? "private: only who has the network's key can join and read"
        : EncryptsDirectMessages
            ? "open: whoever knows the network's name can join and read, but for direct messages, which are encrypted"
            : "open: whoever knows the network's name can join and read, also direct messages, because this peer has a given id and no key";

    /// <summary>
    /// The implementation of DTLS that encrypts WebRTC links: <c>openssl</c> or <c>managed</c>. Null before the start, without WebRTC links,
    /// and with another stack than the built-in one.
    /// </summary>
    public string? Dtls { get; init; }

    /// <summary>Whether a connect was asked for and no disconnect since; back-off counts as connected.</summary>
    public bool IsActive { get; init; }
}

/// <summary>What the mesh knows of its hub.</summary>
/// <param name="Connected">Whether the connection stands.</param>
/// <param name="Url">The hub in use or wanted.</param>
/// <param name="HomeCount">Peers of the home network as the hub counts them, this one included; null where the hub does not count.</param>
public sealed record HubStatus(bool Connected, Uri? Url, int? HomeCount)
{
    /// <summary>Whether the address tried last is this peer's own: it is the first peer of a network without a hub.</summary>
    public bool IsOwnAddress { get; init; }
}

/// <summary>A peer that is known in a network, but to which no link could be opened.</summary>
/// <param name="PeerId">Its id.</param>
/// <param name="NetworkName">The network.</param>
/// <param name="Cause">The likely cause, in words.</param>
/// <param name="Remedy">What to do about it, in words.</param>
public sealed record UnreachablePeer(PeerId PeerId, NetworkName NetworkName, string Cause, string Remedy);

/// <summary>Where a peer stands between its home network and the global one.</summary>
/// <param name="State">The phase.</param>
/// <param name="HomePeers">Other peers that home has, unreachable ones left out; null: not known now.</param>
/// <param name="Since">When the phase began, milliseconds since the Unix epoch; null before the mesh connected.</param>
/// <param name="NextCheck">When the phase may change without news, milliseconds since the Unix epoch; null: only news can change it.</param>
public sealed record FallbackStatus(FallbackPhase State, int? HomePeers, long? Since, long? NextCheck)
{
    /// <summary>Peers of the home network that are left out of <see cref="HomePeers"/> because no link to them opened.</summary>
    public int UnreachableHomePeers { get; init; }
}

/// <summary>A remote peer as seen from a mesh.</summary>
/// <param name="PeerId">Its id.</param>
/// <param name="NetworkName">The network of the link.</param>
/// <param name="Status"><c>connecting</c> or <c>connected</c>.</param>
/// <param name="Direction"><c>outgoing</c> if this mesh made the offer, else <c>incoming</c>.</param>
/// <param name="Link">Kind of link.</param>
/// <param name="ConnectedAt">When the link opened, milliseconds since the Unix epoch; null while connecting.</param>
/// <param name="Agent">What the peer calls its software; null if it did not say.</param>
/// <param name="BytesIn">Bytes of frames received.</param>
/// <param name="BytesOut">Bytes of frames sent.</param>
public sealed record MeshPeer(
    PeerId PeerId, NetworkName NetworkName, string Status, string Direction, string Link, long? ConnectedAt, string? Agent, long BytesIn,
    long BytesOut)
{
    internal const string DirectPath = "direct", RelayPath = "relay";

    /// <summary><c>direct</c>, or <c>relay</c> while the hub or a TURN server relays the link. It can change while the link is open.</summary>
    public string Path { get; init; } = DirectPath;

    /// <summary>
    /// Whether the peer proved its id with its key when the link opened. If not, binary messages and streams on this link may be another's:
    /// legacy peers and peers with a given id have no key.
    /// </summary>
    public bool IsProven { get; init; }

    /// <summary>The smoothed round-trip time of the path, in milliseconds; null while it has not been measured.</summary>
    public double? RttMs { get; init; }
}
