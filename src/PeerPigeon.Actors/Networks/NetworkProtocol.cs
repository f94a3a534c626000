using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The commands of the <see cref="NetworksActor"/> and <see cref="NetworkActor"/>, and the events that they send to the mesh.</summary>
internal static partial class NetworkProtocol
{
    /// <summary>A command to a network.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>An event for the mesh.</summary>
    public interface IEvent : IDeadLetterSuppression;

    /// <summary>Joins a network and looks for links. A network that was left is restarted, and a suspended one resumes.</summary>
    public sealed record JoinNetwork(NetworkName Network) : ICommand;

    /// <summary>Suspends membership: closes every link once its queue is sent and makes no offers, but still answers offers.</summary>
    public sealed record RestNetwork(NetworkName Network) : ICommand;

    /// <summary>Leave: say goodbye on every link and close it.</summary>
    /// <param name="Network">The network.</param>
    /// <param name="AtOnce">Whether links close immediately and drop their queues. Otherwise they are flushed first.</param>
    /// <param name="CarryTo">Receives the queued publications that may be carried over to home. If null, none are.</param>
    public sealed record LeaveNetwork(NetworkName Network, bool AtOnce = false, IActorRef? CarryTo = null) : ICommand;

    /// <summary>Leaves every network; answered with <see cref="AllLeft"/>.</summary>
    public sealed record LeaveAll : ICommand;

    /// <summary>Reply to <see cref="LeaveAll"/>: all networks have stopped.</summary>
    public sealed record AllLeft : IDeadLetterSuppression;

    /// <summary>A signalling message of this network arrived.</summary>
    public sealed record TakeSignal(SignalMessage Message) : ICommand
    {
        /// <summary>The actor that received the signal and sends the replies; null for the mesh's regular hub connection.</summary>
        internal IActorRef? By { get; init; }
    }

    /// <summary>The hub was lost or is back. While it is gone, members carry the signaling.</summary>
    internal sealed record HubAvailability(bool IsGone) : ICommand
    {
        /// <summary>Whether it is a member's hub, which knows only newcomers. Members then carry the signaling for all other peers.</summary>
        public bool IsMember { get; init; }

        /// <summary>Whether the mesh has no hub at all, and relies on LAN discovery.</summary>
        public bool IsNone { get; init; }
    }

    /// <summary>Also accepts newcomers through this hub connection; answered with <see cref="MeshProtocol.Done"/>.</summary>
    internal sealed record MeetNewcomers(NetworkName Network, ISignalingConnection Hub) : ICommand;

    /// <summary>A signal that was routed through members instead of a hub. Its signature has been verified.</summary>
    internal sealed record MeshSignalReceived(PeerId From, RawJson Payload) : ICommand;

    /// <summary>Forwards a command to the network's router, keeping the sender.</summary>
    public sealed record ToRouter(NetworkName Network, NetworkRouterProtocol.ICommand Command) : ICommand, IAwaitsReply
    {
        bool IAwaitsReply.IsCall => Command is IAwaitsReply { IsCall: true };
    }

    /// <summary>Names the home network. The mesh sends it before it joins any network.</summary>
    internal sealed record SetHome(NetworkName Home) : ICommand;

    /// <summary>Asks for a network's router and DHT. Answered with <see cref="Located"/> if the mesh is in that network.</summary>
    internal sealed record Locate(NetworkName Network) : ICommand;

    /// <summary>Reply to <see cref="Locate"/>. Every command that was sent before the request has reached the router or the DHT.</summary>
    internal sealed record Located(Locate Request, IActorRef Router, IActorRef Dht) : IDeadLetterSuppression;

    /// <summary>Send bytes to a neighbour; answered with <see cref="RemotePeerProtocol.BinaryTaken"/>.</summary>
    public sealed record SendBinaryTo(NetworkName Network, PeerId To, ReadOnlyMemory<byte> Bytes) : ICommand, IAwaitsReply;

    /// <summary>Begin a stream to a neighbour; answered by its actor.</summary>
    public sealed record OpenStreamTo(NetworkName Network, PeerId To, RemotePeerProtocol.OpenStream Stream) : ICommand, IAwaitsReply;

    /// <summary>The network's actor stopped, after leaving or after a fault. All its links are gone.</summary>
    public sealed record NetworkReset(NetworkName Network, string Reason) : IEvent;

    /// <summary>The network's DHT actor started or restarted, and has no subscriptions.</summary>
    public sealed record RecordsBegun(NetworkName Network) : IEvent;

    // The next three events are public output, so they carry the snapshot to the mesh instead of being replaced by it.

    /// <summary>A link opened.</summary>
    public sealed record PeerJoined(NetworkName Network, PeerId Peer, ILink Link, bool IsOutgoing) : IEvent
    {
        internal LinkTable Links { get; init; } = LinkTable.Empty;
    }

    /// <summary>A link ended.</summary>
    public sealed record PeerGone(NetworkName Network, PeerId Peer, string LinkKind, string Reason) : IEvent
    {
        internal LinkTable Links { get; init; } = LinkTable.Empty;
    }

    /// <summary>A neighbour sent its agent string.</summary>
    public sealed record PeerAgent(NetworkName Network, PeerId Peer, string Agent) : IEvent
    {
        internal LinkTable Links { get; init; } = LinkTable.Empty;
    }

    /// <summary>A neighbour knows this peer's key and rejects its unsigned messages.</summary>
    public sealed record KeyMissed : IEvent;

    /// <summary>How many peers this network knows and how many handshakes run.</summary>
    public sealed record PeersCounted(NetworkName Network, int Discovered, int Connecting) : IEvent
    {
        /// <inheritdoc cref="NetworkTopology.AwaitsServer" />
        internal bool AwaitsServer { get; init; }

        /// <inheritdoc cref="NetworkTopology.OnlyLegacyPeers" />
        internal int OnlyLegacyPeers { get; init; }

        /// <inheritdoc cref="NetworkTopology.WaitsWithLeaves" />
        internal bool WaitsWithLeaves { get; init; }
    }

    /// <summary>The configured hubs that follow the connected one; none while no hub is connected.</summary>
    internal sealed record SpareHubs(ImmutableArray<Uri> Hubs, bool IsUnlisted) : ICommand
    {
        public static SpareHubs None { get; } = new([], IsUnlisted: false);
    }

    /// <summary>This peer has work for some members, or for any if the selector is null. Without a server, it has to link with them.</summary>
    internal sealed record MembersWanted(MemberSelector? Members) : IDeadLetterSuppression;

    /// <summary>These known peers could not be reached; it replaces the network's previous list.</summary>
    internal sealed record PeersUnreachable(NetworkName Network, ImmutableArray<UnreachablePeer> Peers) : IEvent;

    /// <summary>A neighbour sent bytes; the mesh releases the frame.</summary>
    public sealed record BinaryArrived(NetworkName Network, PeerId Peer, ReadOnlyMemory<byte> Bytes, InboundFrame Frame) : IEvent;

    /// <summary>A neighbour began a stream.</summary>
    public sealed record StreamArrived(MeshStream Stream) : IEvent;

    /// <summary>The reply to a command for a peer that is not a neighbour.</summary>
    internal static MeshProtocol.Refused NoLinkTo(PeerId peer) => new(MeshErrors.UnknownPeer, $"no open link to peer {peer}");
}
