using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>The messages to and from the actor that runs the on-demand links of a network.</summary>
internal static class OnDemandProtocol
{
    /// <summary>A request that a network's actor passes on to the owner of its on-demand links.</summary>
    public interface ILinkRequest : NetworkRouterProtocol.ICommand;

    /// <summary>Open a link to this member on demand, if there is room.</summary>
    public sealed record LinkWanted(PeerId Member, bool HasTunnel) : ILinkRequest;

    /// <summary>The network's open, sealed on-demand links, and the member whose link has changed.</summary>
    public sealed record LinksChanged(NetworkName Network, ImmutableDictionary<PeerIdentity, LinkEntry> Links, PeerId Changed)
        : IDeadLetterSuppression;

    /// <summary>Open a stream to a member that is not a neighbour.</summary>
    public sealed record OpenToMember(PeerId To, RemotePeerProtocol.OpenStream Stream) : IAwaitsReply, IDeadLetterSuppression;

    /// <summary>A signal of a link, on its way in or out.</summary>
    /// <param name="Peer">The other side.</param>
    /// <param name="Kind">Offer, answer or candidate.</param>
    /// <param name="Data">Wrapped by <see cref="StreamLinkSignals"/>.</param>
    /// <param name="ThroughMesh">Whether members are to carry it although there is a hub.</param>
    public sealed record Signal(PeerId Peer, SignalKind Kind, RawJson Data, bool ThroughMesh = false) : IDeadLetterSuppression;
}
