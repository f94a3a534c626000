using System.Collections.Immutable;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The commands that <see cref="RemotePeerActor"/> receives, and the events that it sends to its network actor.</summary>
internal static class RemotePeerProtocol
{
    /// <summary>A command to the actor.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>An event for the network actor.</summary>
    public interface IEvent : IDeadLetterSuppression
    {
        /// <summary>The remote peer.</summary>
        PeerId Peer { get; }
    }

    /// <summary>Starts a handshake by sending an offer.</summary>
    public sealed record MakeOffer(LinkNeed Need, PeerId Component, ImmutableArray<string> Capabilities) : ICommand
    {
        /// <summary>The kind of link that failed last with this peer; null if none did.</summary>
        internal string? FailedKind { get; init; }

        /// <inheritdoc cref="HandshakeFailed.Command" />
        internal int Number { get; init; }
    }

    /// <summary>Accepts the remote peer's offer and answers it.</summary>
    public sealed record TakeOffer(ILinkTransport Transport, RawJson Offer, PeerId Component, ImmutableArray<string> Capabilities) : ICommand
    {
        /// <inheritdoc cref="HandshakeFailed.Command" />
        internal int Number { get; init; }
    }

    /// <summary>An answer or a candidate arrived through the hub.</summary>
    public sealed record TakeSignal(SignalKind Kind, RawJson Data) : ICommand;

    /// <summary>Abandons the handshake in progress.</summary>
    public sealed record AbandonHandshake(string Reason) : ICommand;

    /// <summary>End the link, with an eviction notice if <paramref name="Notify"/>.</summary>
    public sealed record CloseLink(string Reason, bool Notify) : ICommand;

    /// <summary>This peer is leaving the network: send all queued frames and a goodbye, then close the link.</summary>
    public sealed record LeaveLink : ICommand;

    /// <summary>Sends a frame on the link.</summary>
    public sealed record SendFrame(ReadOnlyMemory<byte> Utf8) : ICommand
    {
        /// <summary>Whether it is a control frame, which overtakes whatever waits for the link.</summary>
        public bool IsControl { get; init; }

        /// <summary>Whether it is a broadcast of an application, for which the router keeps a backlog.</summary>
        internal bool IsBroadcast { get; init; }
    }

    /// <summary>Follows the frames that answer <see cref="NetworkRouterProtocol.FetchBacklog"/>.</summary>
    /// <param name="IsBlocked">Whether the router still keeps broadcasts back.</param>
    internal sealed record BacklogFetched(bool IsBlocked) : IDeadLetterSuppression;

    /// <summary>
    /// Sends a direct message to a legacy neighbour, and reports its receipt with <see cref="NetworkRouterProtocol.MessageReceived"/>.
    /// </summary>
    /// <param name="Utf8">The frame.</param>
    /// <param name="Message">The id of the message in the frame.</param>
    public sealed record SendForReceipt(ReadOnlyMemory<byte> Utf8, FrameId Message) : ICommand;

    /// <summary>Put a header and its binary frame on the link; answered with <see cref="BinaryTaken"/>.</summary>
    public sealed record SendBinary(ReadOnlyMemory<byte> Bytes) : ICommand, IAwaitsReply;

    /// <summary>Begin a stream; answered with <see cref="StreamTaken"/> or <see cref="MeshProtocol.Refused"/>.</summary>
    /// <param name="Init">Creates the first frame from the stream id and a timestamp.</param>
    public sealed record OpenStream(Func<string, long, StreamFrame.Init> Init) : ICommand, IAwaitsReply
    {
        /// <summary>The frame to send instead if the neighbour supports transfers.</summary>
        internal LinkControl.TransferOpen? Transfer { get; init; }

        /// <summary>Whether this resumes a transfer, which cannot continue as a legacy stream.</summary>
        internal bool IsResumed { get; init; }

        /// <summary>Withdraws the stream while it waits for a free link.</summary>
        internal CancellationToken Cancellation { get; init; }
    }

    /// <summary>Send a chunk of a stream; answered with <see cref="ChunkTaken"/> once the link took it, or <see cref="StreamBroken"/>.</summary>
    public sealed record SendChunk(string StreamId, long Index, ReadOnlyMemory<byte> Bytes) : ICommand, IAwaitsReply;

    /// <summary>End a stream whose chunks were all taken; answered as a chunk is.</summary>
    public sealed record EndStream(string StreamId, long Chunks) : ICommand, IAwaitsReply;

    /// <summary>Aborts an outgoing stream.</summary>
    public sealed record AbortStream(string StreamId, string Reason) : ICommand;

    /// <summary>Rejects the rest of an incoming stream.</summary>
    public sealed record RefuseStream(MeshStream Stream, string Reason) : ICommand;

    /// <summary>Reply to <see cref="OpenStream"/>: the stream has started.</summary>
    /// <param name="StreamId">The stream's id.</param>
    /// <param name="Peer">The actor to send the chunks to.</param>
    /// <param name="Broken">Completes with the reason if the stream fails, even if the peer's actor has stopped by then.</param>
    public sealed record StreamTaken(string StreamId, IActorRef Peer, Task<string> Broken) : IDeadLetterSuppression
    {
        /// <summary>The status updates of a transfer on this link, or null for a legacy stream.</summary>
        internal ChannelReader<TransferStatus>? Status { get; init; }

        /// <summary>The network of a transfer.</summary>
        internal NetworkName Network { get; init; }
    }

    /// <summary>The link has accepted the chunk or the end of the stream.</summary>
    public sealed record ChunkTaken : IDeadLetterSuppression;

    /// <summary>The stream has failed; <see cref="StreamTaken.Broken"/> has the reason.</summary>
    public sealed record StreamBroken : IDeadLetterSuppression;

    /// <summary>Asks the neighbour to link with the given peers instead of this one.</summary>
    public sealed record HandOver(ImmutableArray<PeerId> Peers) : ICommand;

    /// <summary>Sends the neighbour a hello with this peer's number of links.</summary>
    public sealed record TellLinks(int Links) : ICommand;

    /// <summary>Sends a datagram for the other end of the link. If the link has just closed, the datagram's protocol retransmits it.</summary>
    internal sealed record SendPacket(ReadOnlyMemory<byte> Utf8) : IDeadLetterSuppression;

    /// <summary>Sends a packet behind the earlier ones of its flow, which has counted it.</summary>
    internal sealed record SendInFlow(SendFlow Flow, ReadOnlyMemory<byte> Frame, TrafficClasses Classes) : IDeadLetterSuppression;

    /// <summary>Sends a datagram as bulk data, behind the earlier ones.</summary>
    internal sealed record SendBulk(ReadOnlyMemory<byte> Utf8) : IDeadLetterSuppression;

    /// <summary>Sends a control frame. The neighbour must have declared support for it.</summary>
    public sealed record Say(LinkControl Control) : ICommand;

    /// <summary>Checks whether the neighbour is alive.</summary>
    public sealed record Probe : ICommand
    {
        /// <summary>Whether the reason is that its hub session ended, which makes it likely that its process did too.</summary>
        internal bool HasLeftHub { get; init; }

        /// <summary>Whether to allow for the queues of a slow line, because congestion may have caused the suspicion.</summary>
        internal bool AllowsSlowLine { get; init; }
    }

    /// <summary>Reply to <see cref="SendBinary"/>: whether the link accepted the bytes.</summary>
    public sealed record BinaryTaken(SendOutcome Outcome) : IDeadLetterSuppression;

    /// <summary>A signal to send to the remote peer through the hub.</summary>
    public sealed record SignalReady(PeerId Peer, SignalKind Kind, RawJson Data) : IEvent;

    /// <summary>The link has opened.</summary>
    public sealed record LinkOpened(PeerId Peer, ILink Link, bool IsOutgoing) : IEvent;

    /// <summary>The link ended.</summary>
    /// <param name="Peer">The remote peer.</param>
    /// <param name="Kind">Kind of link.</param>
    /// <param name="Reason">The reason as text.</param>
    /// <param name="OnPurpose">Whether either side closed the link deliberately.</param>
    /// <param name="LeftNetwork">Whether the remote peer announced that it left the network.</param>
    public sealed record LinkClosed(PeerId Peer, string Kind, string Reason, bool OnPurpose, bool LeftNetwork) : IEvent;

    /// <summary>The handshake has failed.</summary>
    public sealed record HandshakeFailed(PeerId Peer, string Reason, ImmutableArray<PeerId> Try) : IEvent
    {
        /// <summary>Why the peer could not be reached; null if either side chose not to link.</summary>
        internal LinkDiagnosis? Diagnosis { get; init; }

        /// <summary>The kind of link that was tried; null without a <see cref="Diagnosis"/>.</summary>
        internal string? Kind { get; init; }

        /// <summary>The number of the command that asked for the handshake. A failure can cross the next such command.</summary>
        internal int Command { get; init; }
    }

    /// <summary>The neighbour knows a key for this peer's id, and drops this peer's unsigned frames.</summary>
    public sealed record KeyMissed(PeerId Peer) : IEvent;

    /// <summary>The neighbour has left the hub, and is late with its answer to a probe.</summary>
    internal sealed record ProbeOverdue(PeerId Peer) : IEvent;

    /// <summary>The neighbour has sent a hello with its agent, capabilities and number of links.</summary>
    public sealed record HelloHeard(PeerId Peer, string Agent, ImmutableArray<string> Capabilities, int Links) : IEvent;

    /// <summary>The neighbour asks this peer to link with the given peers instead of itself.</summary>
    public sealed record HandoverHeard(PeerId Peer, ImmutableArray<PeerId> Peers) : IEvent;

    /// <summary>The neighbour has sent membership information.</summary>
    public sealed record MembersHeard(PeerId Peer, LinkControl Told) : IEvent;

    /// <summary>The neighbour has sent a binary message.</summary>
    public sealed record BinaryHeard(PeerId Peer, ReadOnlyMemory<byte> Bytes, InboundFrame Frame) : IEvent;

    /// <summary>A legacy neighbour has sent a DHT message.</summary>
    public sealed record RecordsHeard(PeerId Peer, DhtMessage Message) : IEvent;

    /// <summary>The neighbour began a stream.</summary>
    public sealed record StreamHeard(PeerId Peer, MeshStream Stream) : IEvent;
}
