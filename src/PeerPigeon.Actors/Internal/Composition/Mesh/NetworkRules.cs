using System.Collections.Immutable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MeshProtocol;
using static PeerPigeon.Actors.MessagingProtocol;

namespace PeerPigeon.Actors;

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

/// <summary>Decides which network a call belongs to, and what a peer in fallback offers in "global" (docs/networks.md).</summary>
/// <remarks>
/// The rules are functions of the status. <see cref="MeshView.Status"/> includes the application's pending changes, and the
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

    /// <summary>The network of a command to the mesh actor.</summary>
    /// <exception cref="MeshException">It needs a network that the peer is not in.</exception>
    public static NetworkName NetworkOf(MeshProtocol.ICommand command, MeshStatus status)
    {
        (InFallback rule, NetworkName? begunIn) = command switch
        {
            SendBroadcast m => (ForMessage(m.Options.InGlobal, status), null),
            SendJson m => (ForMessage(m.Options.InGlobal, status), null),
            SendStream { Network: { } begun } => (begun.IsGlobal ? InFallback.Follows : InFallback.StaysHome, begun),
            SendBytes or SendStream => (ForMessage(inGlobal: false, status), null),
            UseDht m => (m.HomeOnly ? InFallback.Fails : InFallback.Follows, m.Network),
            UseStorage m => (InFallback.StaysHome, m.Network),
            _ => (InFallback.StaysHome, default(NetworkName?)),
        };
        NetworkName network = Select(rule, status);
        return begunIn is { } former && former != network ? throw Changed(former) : network;
    }

    /// <summary>The network of a publication, request, lookup or byte stream.</summary>
    /// <exception cref="MeshException">It needs a network that the peer is not in.</exception>
    public static NetworkName NetworkOf(INetworkCall call, CallOptions options, MeshView view)
    {
        MeshStatus status = view.Status;
        return !IsAway(status)
            ? status.OriginalNetworkName
            : Select(options.InGlobal ? InFallback.Follows : HasLocalReceiver(call, view) ? InFallback.StaysHome : InFallback.Fails, status);
    }

    /// <exception cref="MeshException">The call fails during a fallback, and the peer is in one.</exception>
    public static NetworkName Select(InFallback rule, MeshStatus status) =>
        !IsAway(status) || rule == InFallback.StaysHome ? status.OriginalNetworkName
        : rule == InFallback.Follows ? NetworkName.Global
        : throw new MeshException(
            MeshErrors.HomeAway,
            $"the peer is in 'global' because '{status.OriginalNetworkName}' is empty; try again after it has returned, or forbid the fallback");

    public static InFallback ForRecord(bool homeOnly, bool inGlobal, MeshStatus status) => homeOnly ? InFallback.Fails : ForMessage(inGlobal, status);

    /// <summary>Whether a message that still waits for a link in a network moves with the peer.</summary>
    public static bool IsCarried(NetworkRouterProtocol.IPublication waiting, NetworkName network, FallbackSettings settings) =>
        !network.IsPrivate && waiting is not NetworkRouterProtocol.PublishBroadcast { Bridge: not null }
            && (settings.CarryOver || waiting.Options.Carry);

    /// <summary>Whether the members of a network reach a subscription or handler.</summary>
    public static bool Exposes(Endpoint endpoint, bool isFallback) => !isFallback || endpoint.Options.InGlobal;

    /// <summary>Those of a peer's capabilities that it serves in a network.</summary>
    public static ImmutableArray<string> CapabilitiesIn(NetworkName network, bool isFallback, ImmutableArray<string> all) =>
        isFallback ? all.RemoveRange(HomeCapabilities) : network.IsGlobal ? all.Add(Capabilities.Resident) : all;

    /// <summary>The error of a call that began in a network which the peer has left.</summary>
    public static MeshException Changed(NetworkName former) =>
        new(MeshErrors.NetworkChanged, $"the peer left network '{former}' during the call; repeat it if it also applies to the current network");

    // The status shows a fallback for a moment after it has been forbidden.
    private static bool IsAway(MeshStatus status) => status is { IsInFallbackMode: true, AllowGlobalFallback: true };

    // Nothing in "global" has the protection of a network key, so a private network needs the sender's consent.
    private static InFallback ForMessage(bool inGlobal, MeshStatus status) =>
        inGlobal || !status.OriginalNetworkName.IsPrivate ? InFallback.Follows : InFallback.Fails;

    private static bool HasLocalReceiver(INetworkCall call, MeshView view)
    {
        return call switch
        {
            Publication m => Has(m.Payload.Topic, endpoint => endpoint is Subscription),
            OutgoingCall m => Serves(m.To, m.Payload.Topic),
            Lookup m => Serves(m.To, m.Topic),
            ConfirmProfile m => Serves(m.Members, topic: null),
            OpenTunnel m => m.Candidates.Contains(view.Status.PeerId),
            _ => false,
        };

        bool Serves(To to, string? topic) => view.Status is var self
            && to.Matches(self.PeerId, self.Name, self.Tags, view.Managed?.Access.RolesOf(self.PeerId))
            && (topic is null || Has(topic, endpoint => endpoint is not Subscription));

        bool Has(string topic, Func<Endpoint, bool> isOfKind) =>
            view.Endpoints.Current.Endpoints.Exists(endpoint => isOfKind(endpoint) && Topics.Matches(endpoint.Pattern, topic));
    }
}
