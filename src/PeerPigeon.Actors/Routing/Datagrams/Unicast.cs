using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// A datagram to one member, and the command that makes a router send it. It may be lost or reordered, so its protocol retransmits.
/// </summary>
/// <param name="Attempt">0 for the best path. A retry passes a higher number to use another first hop.</param>
internal sealed record Unicast(PeerId To, UnicastKind Kind, RawJson Payload, int Attempt = 0) : NetworkRouterProtocol.ICommand
{
    /// <summary>The subtype of every unicast frame. Older members route it without reading the content.</summary>
    public const string Subtype = Subtypes.Dht;

    /// <summary>Whether the known routes have failed, so that the router should search for another.</summary>
    public bool NeedsSearch { get; init; }

    /// <summary>Whether it waits for the answer to a search that is under way. Without a route, it could cross most of the network in vain.</summary>
    public bool AwaitsSearch { get; init; }

    /// <summary>Whether it shares a link with other bulk data, instead of going first.</summary>
    public bool IsBulk { get; init; }

    /// <summary>The content of the frame.</summary>
    public RawJson Encode() => Kind switch
    {
        UnicastKind.Document => new RecordMessage.Documents(Payload).Encode(),
        UnicastKind.Signal => new RecordMessage.Signal(Payload).Encode(),
        _ => Payload,
    };

    /// <summary>Writes to a sealed link to the member, which needs no signature and no hop acknowledgement.</summary>
    public void SendOn(IActorRef link) =>
        link.Tell(IsBulk ? new RemotePeerProtocol.SendBulk(ToFrame()) : new RemotePeerProtocol.SendPacket(ToFrame()));

    /// <summary>The frame for a sealed link to the member.</summary>
    public byte[] ToFrame() => new LinkControl.Records(Encode()).Encode();

    public static UnicastKind KindOf(RawJson content) =>
        SessionPacket.IsPacket(content) ? UnicastKind.Session
        : content.Utf8.Span.StartsWith("{\"kind\":\"documents\""u8) ? UnicastKind.Document
        : content.Utf8.Span.StartsWith("{\"kind\":\"signal\""u8) ? UnicastKind.Signal
        : UnicastKind.Record;
}

/// <summary>A datagram about documents, whose sender has been authenticated.</summary>
internal sealed record DocumentDatagramReceived(NetworkName Network, PeerId From, RawJson Content) : IDeadLetterSuppression;

/// <summary>A packet for a session of this peer.</summary>
internal sealed record SessionPacketReceived(NetworkName Network, PeerId From, SessionPacket Packet) : IDeadLetterSuppression
{
    /// <summary>Its frame, if the receiver has to authenticate the sender.</summary>
    public GossipFrame? Unverified { get; init; }

    /// <summary>Its part of the link's receive window, which the receiver releases.</summary>
    public InboundFrame? Inbound { get; init; }

    public static SessionPacketReceived OnLink(NetworkName network, NetworkRouterProtocol.LinkPacketReceived received) =>
        new(network, received.From, received.Packet) { Inbound = received.Inbound };
}
