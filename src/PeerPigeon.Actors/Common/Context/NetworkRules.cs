using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>What a call does during a fallback. At any other time, every call belongs to the home network.</summary>
internal enum InFallback
{
    /// <summary>It stays in the home network, because this peer can serve it alone.</summary>
    StaysHome,

    /// <summary>It follows the peer to "global".</summary>
    Follows,

    /// <summary>It fails with <see cref="MeshErrors.HomeAway"/>.</summary>
    Fails,
}

/// <summary>Decides which network a call belongs to, and what a peer in fallback offers in "global" (docs/build/networks.md).</summary>
/// <remarks>
/// The rules are functions of the status. <see cref="Networks.OverlayView.Status"/> includes the application's pending changes, and the
/// <see cref="MeshActor"/> handles commands in order, so both apply a change to every later call. A call of several steps carries the network of
/// its first step, and fails instead of continuing in another one.
/// </remarks>
internal static class NetworkRules
{
    private static readonly ImmutableArray<string> HomeCapabilities =
    [
        Capabilities.Documents, Capabilities.CausalDocuments, Capabilities.DocumentFeeds, Capabilities.Disk, Capabilities.Queue,
        Capabilities.SessionLinks, Capabilities.Roster,
    ];

    /// <exception cref="MeshException">The call fails during a fallback, and the peer is in one.</exception>
    public static NetworkName Select(InFallback rule, MeshStatus status) =>
        !IsAway(status) || rule == InFallback.StaysHome ? status.OriginalNetworkName
        : rule == InFallback.Follows ? NetworkName.Global
        : throw new MeshException(
            MeshErrors.HomeAway,
            $"the peer is in 'global' because '{status.OriginalNetworkName}' is empty; try again after it has returned, or forbid the fallback");

    public static InFallback ForRecord(bool homeOnly, bool inGlobal) =>
        homeOnly ? InFallback.Fails
        : inGlobal ? InFallback.Follows
        : InFallback.StaysHome;

    /// <summary>Whether a message that still waits for a link in a network moves with the peer.</summary>
    public static bool IsCarried(SendOptions options, bool isBridged, NetworkName network, FallbackSettings settings)
    {
        bool isRequested = settings.CarryOver || options.Carry;
        return isRequested && !network.IsPrivate && !isBridged;
    }

    /// <summary>Whether the members of a network reach a subscription or handler.</summary>
    public static bool Exposes(ReceiveOptions options, bool isFallback) => !isFallback || options.InGlobal;

    /// <summary>Those of a peer's capabilities that it serves in a network.</summary>
    public static ImmutableArray<string> CapabilitiesIn(NetworkName network, bool isFallback, ImmutableArray<string> all) =>
        isFallback ? all.RemoveRange(HomeCapabilities) : network.IsGlobal ? all.Add(Capabilities.Resident) : all;

    /// <summary>The error of a call that began in a network which the peer has left.</summary>
    public static MeshException Changed(NetworkName former) =>
        new(MeshErrors.NetworkChanged, $"the peer left network '{former}' during the call", "repeat it if it also applies to the current network");

    // The status shows a fallback for a moment after it has been forbidden.
    public static bool IsAway(MeshStatus status) => status is { IsInFallbackMode: true, AllowGlobalFallback: true };

    // Nothing in "global" has the protection of a network key, so a private network needs the sender's consent.
    public static InFallback ForMessage(bool inGlobal, MeshStatus status) =>
        inGlobal || !status.OriginalNetworkName.IsPrivate ? InFallback.Follows : InFallback.Fails;
}
