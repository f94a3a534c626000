using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The messages that <see cref="NetworkRouterActor"/> receives and sends.</summary>
internal static partial class NetworkRouterProtocol
{
    /// <summary>A command to the router.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>A publication of the application, which may wait for a link.</summary>
    public interface IPublication : ICommand
    {
        /// <summary>The application's send options.</summary>
        SendOptions Options { get; }

        /// <summary>The outbox deadline if the publication already waited in another network. Null means <c>outbox.age</c> from now.</summary>
        DateTimeOffset? WaitsUntil { get; init; }
    }

    /// <summary>An event that the router sends to another actor of the mesh.</summary>
    public interface IEvent : IDeadLetterSuppression;

    /// <summary>Frames of this subtype, broadcast or addressed to us, go to <paramref name="Server"/> from now on, as <see cref="Heard"/>.</summary>
    public sealed record Serve(string Subtype, IActorRef Server) : ICommand;

    /// <summary>Sends a frame to one member, over any number of hops. There is no reply.</summary>
    /// <param name="To">The recipient.</param>
    /// <param name="Subtype">A subtype for which <see cref="Subtypes.IsRouted"/> is true.</param>
    /// <param name="Content">The payload.</param>
    /// <param name="Way">0 for the best known route. A retry passes a higher number to use another first hop.</param>
    public sealed record SendRouted(PeerId To, string Subtype, RawJson Content, int Way = 0) : ICommand;

    /// <summary>Adds a route from a member announcement whose signature has been verified.</summary>
    /// <param name="Origin">The member that signed the announcement.</param>
    /// <param name="Via">The neighbour that delivered it: <see cref="Heard.Via"/>.</param>
    /// <param name="Incarnation">The origin's incarnation. Higher is newer.</param>
    /// <param name="Sequence">The announcement's number within the incarnation. Higher is newer.</param>
    /// <param name="Frame">The frame that carried it. Neighbours that deliver the same frame later become alternative next hops.</param>
    public sealed record LearnRoute(PeerId Origin, PeerId Via, long Incarnation, long Sequence, FrameId? Frame = null) : ICommand
    {
        /// <summary>The timestamp of that frame.</summary>
        internal long? Timestamp { get; init; }
    }

    /// <summary>Confirms a route to the origin of a frame, broadcast or addressed to this peer, whose signature has been verified.</summary>
    /// <param name="Frame">The frame.</param>
    /// <param name="Via">The neighbour that delivered it: <see cref="Heard.Via"/>, <see cref="Deliver.Via"/>.</param>
    public sealed record ConfirmRoute(GossipFrame Frame, PeerId Via) : ICommand;

    /// <summary>The next hop has acknowledged a routed frame.</summary>
    public sealed record FrameTaken(PeerId Peer, FrameId Frame) : ICommand;

    /// <summary>A legacy neighbour has proved receipt of a direct message.</summary>
    public sealed record MessageReceived(PeerId Peer, FrameId Message) : ICommand;

    /// <summary>The next hop has refused a routed frame because it has no route.</summary>
    public sealed record FrameRefused(PeerId Peer, FrameId Frame) : ICommand;

    /// <summary>Broadcasts a protocol frame to every member that supports its subtype. It is not queued if there is no link.</summary>
    /// <param name="Subtype">A subtype of the native protocol.</param>
    /// <param name="Content">The payload.</param>
    /// <param name="Echo">Whether the sender is answered with <see cref="Flooded"/>.</param>
    public sealed record Flood(string Subtype, RawJson Content, bool Echo = false) : ICommand;

    /// <summary>Reply to <see cref="Flood"/>: the frame has been sent.</summary>
    public sealed record Flooded(GossipFrame Frame) : IEvent;

    /// <summary>A link has become congested.</summary>
    public sealed record LinkCongested(PeerId Peer) : ICommand;

    /// <summary>Broadcasts are queued at a link, so the router must keep further ones in the backlog. Repeated every second.</summary>
    /// <param name="BytesPerSecond">The link's recent throughput, or null while it is unknown.</param>
    internal sealed record LinkBlocked(PeerId Peer, long? BytesPerSecond) : IDeadLetterSuppression;

    /// <summary>A blocked link requests about this many bytes from its backlog.</summary>
    internal sealed record FetchBacklog(PeerId Peer, long Bytes) : IDeadLetterSuppression;

    /// <summary>This peer will not get some broadcasts.</summary>
    internal sealed record Missed(MessagesMissed Messages) : IDeadLetterSuppression;

    /// <summary>A link is no longer congested.</summary>
    public sealed record LinkClear(PeerId Peer) : ICommand;

    /// <summary>A gossip control frame from a neighbour, such as have, want, dont-want, prune, graft or sync.</summary>
    public sealed record TakeNotice(PeerId From, LinkControl Notice) : ICommand;

    /// <summary>Resumes a suspended network. Broadcasts sent in the meantime are not requested.</summary>
    public sealed record Wake : ICommand;

    /// <summary>A gossip frame has arrived. The last actor to handle it releases <paramref name="Inbound"/>.</summary>
    public sealed record RouteFrame(GossipFrame Frame, PeerId Via, InboundFrame Inbound) : ICommand;

    /// <summary>Send a broadcast; answered with <see cref="Published"/> or <see cref="PublishFailed"/>.</summary>
    /// <param name="Subtype">The gossip subtype.</param>
    /// <param name="Content">The payload.</param>
    /// <param name="Options">The application's send options.</param>
    /// <param name="Bridge">The trail of a message that a bridge forwards. Such a message stays in this network, even during a fallback.</param>
    public sealed record PublishBroadcast(string Subtype, RawJson Content, SendOptions Options, BridgeTrail? Bridge = null)
        : IPublication, IAwaitsReply
    {
        /// <inheritdoc />
        public DateTimeOffset? WaitsUntil { get; init; }
    }

    /// <summary>Send a direct message; answered with <see cref="DirectPublished"/> or <see cref="PublishFailed"/>.</summary>
    public sealed record PublishDirect(PeerId To, RawJson Content, SendOptions Options) : IPublication, IAwaitsReply
    {
        /// <inheritdoc />
        public DateTimeOffset? WaitsUntil { get; init; }
    }

    /// <summary>
    /// Home has too few peers: forward all further publications to the global router, unstamped, and also the queued ones that may be carried over.
    /// Only the fallback supervisor decides this.
    /// </summary>
    /// <param name="GlobalRouter">The actor that receives the publications.</param>
    public sealed record Escalate(IActorRef GlobalRouter) : ICommand;

    /// <summary>Home is the active network again. Only the fallback supervisor decides this.</summary>
    public sealed record ReturnHome : ICommand;

    /// <summary>Flushes the router before the network is suspended or left; answered with <see cref="Rested"/>.</summary>
    /// <param name="CarryTo">Receives the queued publications that may be carried over. If null, they stay in the outbox.</param>
    public sealed record Rest(IActorRef? CarryTo) : ICommand;

    /// <summary>A publication that has returned from the global network. It may overtake <see cref="ReturnHome"/>, and is not escalated.</summary>
    internal sealed record PublishCarried(IPublication Publication) : ICommand, IAwaitsReply;

    /// <summary>Reply to <see cref="Rest"/>: all earlier frames have been handed to the links.</summary>
    public sealed record Rested : IEvent;

    /// <summary>Flood a beacon; answered with <see cref="BeaconSent"/>.</summary>
    public sealed record PublishBeacon : ICommand;

    /// <summary>Floods a wake notice, which resumes the beacons.</summary>
    internal sealed record PublishWake : ICommand;

    /// <summary>A wake notice has arrived.</summary>
    internal sealed record WakeReceived : IEvent;

    /// <summary>The broadcast has been sent. For a tracked broadcast, the collection of confirmations has also ended.</summary>
    public sealed record Published(FrameId Id, NetworkName Network, SentConfirmations? Confirmations = null) : IDeadLetterSuppression;

    /// <summary>The direct message has been sent, and acknowledged if the recipient supports that.</summary>
    public sealed record DirectPublished(FrameId Id, NetworkName Network, bool Acknowledged) : IDeadLetterSuppression;

    /// <summary>The publication failed.</summary>
    /// <param name="Code">One of <see cref="MeshErrors"/>.</param>
    /// <param name="Message">The error text: what failed, the value, the limit and the remedy.</param>
    public sealed record PublishFailed(string Code, string Message) : IDeadLetterSuppression;

    /// <summary>A message for the application; the mesh releases <paramref name="Inbound"/>.</summary>
    public sealed record Deliver(GossipFrame Frame, PeerId Via, InboundFrame Inbound) : IEvent
    {
        /// <summary>The signature status. If it is <see cref="FrameStanding.Unchecked"/>, the mesh verifies the signature.</summary>
        public FrameStanding Standing { get; init; } = FrameStanding.Unchecked;

        /// <summary>The decrypted content; absent if the frame was not encrypted.</summary>
        public RawJson Opened { get; init; }

        /// <summary>Whether the content was encrypted for this peer only.</summary>
        public bool IsForUsAlone { get; init; }
    }

    /// <summary>A received frame, sent to the actor that registered for its subtype with <see cref="Serve"/>.</summary>
    public sealed record Heard(GossipFrame Frame, PeerId Via) : IEvent
    {
        /// <summary>The signature status. If it is <see cref="FrameStanding.Unchecked"/>, the receiving actor verifies the signature.</summary>
        public FrameStanding Standing { get; init; } = FrameStanding.Unchecked;
    }

    /// <summary>
    /// A record, document or signal that a neighbour sent over a sealed link. The last actor to handle it releases <paramref name="Inbound"/>.
    /// </summary>
    internal sealed record LinkDatagramReceived(PeerId From, UnicastKind Kind, RawJson Content, InboundFrame Inbound) : ICommand, IEvent;

    /// <summary>The same for the packet of a session.</summary>
    internal sealed record LinkPacketReceived(PeerId From, SessionPacket Packet, InboundFrame Inbound) : ICommand, IEvent;

    /// <summary>Reply to <see cref="PublishBeacon"/>: the beacon has been sent.</summary>
    public sealed record BeaconSent(FrameId Id) : IEvent;

    /// <summary>The first copy of a beacon has arrived.</summary>
    public sealed record BeaconHeard(PeerId Leader, FrameId Id, PeerId Via) : IEvent;

    /// <summary>A duplicate of a beacon has arrived over another link.</summary>
    public sealed record BeaconRepeated(FrameId Id, PeerId Via) : IEvent;

    /// <summary>To the network's actor: the key behind a neighbour's id is known, and its link may not have proved it.</summary>
    internal sealed record NeighbourKeyLearned : IDeadLetterSuppression;

    /// <summary>To the network's actor: this peer lacks broadcasts of an origin, which reach it through a member that joined later.</summary>
    internal sealed record CatchUpWanted(PeerId Origin) : IDeadLetterSuppression;
}
