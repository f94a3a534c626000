using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The messages between the actor that runs the sessions and the actors of a network.</summary>
internal static class SessionProtocol
{
    /// <summary>A request that a network's actor passes on to the owner of its on-demand links.</summary>
    public interface ILinkRequest : NetworkRouterProtocol.ICommand, IDeadLetterSuppression;

    /// <summary>A session packet arrived. <paramref name="Unverified"/> is its frame, unless the sender is already proven.</summary>
    public sealed record PacketReceived(NetworkName Network, PeerId From, RawJson Content, GossipFrame? Unverified, InboundFrame? Inbound)
        : IDeadLetterSuppression
    {
        public static PacketReceived OnLink(NetworkName network, NetworkRouterProtocol.LinkRecordsReceived received) =>
            new(network, received.From, received.Content, Unverified: null, received.Inbound);
    }

    /// <summary>A tunnel of the session has something to send.</summary>
    public sealed record TunnelWritten(Session Session, Tunnel Tunnel) : IDeadLetterSuppression;

    /// <summary>Open a link to this member on demand, if there is room.</summary>
    public sealed record LinkWanted(PeerId Member, bool HasTunnel) : ILinkRequest;

    /// <summary>From a network's streams actor: its open, sealed on-demand links, and the member whose link has changed.</summary>
    public sealed record OnDemandLinks(NetworkName Network, ImmutableDictionary<PeerIdentity, LinkEntry> Links, PeerId Changed)
        : IDeadLetterSuppression;
}
