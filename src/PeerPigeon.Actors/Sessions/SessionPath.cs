using System.Buffers.Text;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The path of one session: a flow on a link to its peer, or else the overlay and its share of the <see cref="RoutedWindow"/>.</summary>
/// <remarks>Segments are numbered, so a change of path needs no agreement with the other end.</remarks>
internal sealed class SessionPath(Session session, SessionTransport transport, SegmentSender sender)
{
    private readonly Queue<(long Number, int Bytes)> _charges = [];
    private LinkEntry? _link = transport.LinkTo(session.Peer);
    private SendFlow? _flow;
    private MonotonicTime _chargedUntil;
    private MonotonicTime? _queuedSince;

    public bool IsRouted => _link is null && session.Peer != transport.Mesh.Self;

    public bool IsLinked => _link is not null;

    public bool Compresses => session.Peer != transport.Mesh.Self && transport.Mesh.CompressesOn(_link?.Link);

    private SendFlow Flow => _flow ??= new(() => transport.Clock.Next(session.TransmitSoon));

    /// <summary>Moves to the best path. Packets on a path that still works are left to arrive.</summary>
    /// <param name="isOverdue">Whether a packet has timed out on the present path.</param>
    /// <returns>Whether unacknowledged packets must be sent again now.</returns>
    public bool Update(bool isOverdue)
    {
        LinkEntry? before = _link;
        _link = transport.LinkTo(session.Peer);
        sender.SharedRoundTrip = IsRouted ? transport.Window.RoundTrip : TimeSpan.Zero;
        if (_link?.Identity == before?.Identity)
            return false;
        bool resends = isOverdue || (before is not null && !transport.IsOpen(before));
        _flow = null;
        Release();
        sender.OnPathChanged(resends);
        return resends;
    }

    /// <summary>Whether the session may send data. Otherwise it transmits again when it may.</summary>
    public bool TryEnter() => !IsRouted || transport.Window.TryEnter(session);

    /// <summary>The classes of data that the session may send. It transmits again when there is room for the others.</summary>
    public TrafficClasses CheckRoom()
    {
        // A link that hides its queue cannot pace the session, which then keeps its own window.
        sender.LinkSegmentBytes = _link is { Link: not ILowWaterLink { KnowsUnsentBytes: false } } ? Flow.PacketBytes : null;
        return IsLinked ? Flow.CheckRoom() : TryEnter() ? TrafficClasses.Interactive | TrafficClasses.Bulk : TrafficClasses.None;
    }

    /// <summary>Whether an overdue packet probably still waits in a queue, which a retransmission would only lengthen.</summary>
    public bool IsQueued(MonotonicTime now)
    {
        if (_flow?.ExplainsDelay(sender.NextNumber - 1 - sender.Acknowledged) == true)
            return true;
        LinkQueues queues = transport.Queues;
        bool hasQueue = IsRouted ? queues.IsLineQueued || queues.IsLineDelayed : queues.IsQueued(_link?.Link) || queues.IsDelayed(_link?.Link);
        if (!hasQueue)
        {
            _queuedSince = null;
            return false;
        }

        _queuedSince ??= now;
        return now - _queuedSince < LinkQueues.MaxWait;
    }

    /// <summary>Sends a packet.</summary>
    /// <param name="number">The number of its segment, 0 for a hello, or null if it is not acknowledged.</param>
    /// <param name="retry">How often it has timed out.</param>
    /// <param name="classes">What its segment carries. Acknowledgements and retries bypass the flow.</param>
    public void Send(SessionPacket packet, long? number, int retry, TrafficClasses classes = TrafficClasses.Interactive)
    {
        if (retry > 0)
            _queuedSince = null;
        if (_link is not null && retry == 0 && packet.Type != SessionPacketType.Hello)
            SendOn(_link, packet, number is null ? TrafficClasses.None : classes);
        else
            transport.Send(session.Peer, _link, packet, retry);
        if (!IsRouted || number is not { } charged)
            return;
        int bytes = Base64Url.GetEncodedLength(packet.Body.Length) + RoutedWindow.PacketOverhead;
        _charges.Enqueue((charged, bytes));
        transport.Window.Add(bytes, session.Now);
        _chargedUntil = session.Now + transport.Window.HoldTime;
        session.WakeAt(_chargedUntil);
    }

    /// <summary>The hello or further segments were acknowledged, and the sender has measured their round trip.</summary>
    public void OnAcknowledged()
    {
        _queuedSince = null;
        if (!IsRouted)
            return;
        var bytes = 0;
        while (_charges.Count > 0 && _charges.Peek().Number <= sender.Acknowledged)
            bytes += _charges.Dequeue().Bytes;
        transport.Window.OnAcknowledged(bytes, sender, session.Now);
        transport.Window.Release(bytes);
    }

    public void OnAlarm()
    {
        if (_charges.Count > 0 && session.IsDue(_chargedUntil))
            Release();
    }

    /// <summary>Returns the session's share of the window.</summary>
    public void Release()
    {
        while (_charges.TryDequeue(out (long, int Bytes) charge))
            transport.Window.Release(charge.Bytes);
    }

    private void SendOn(LinkEntry link, SessionPacket packet, TrafficClasses classes)
    {
        byte[] frame = session.IsBinary || session.Tunnels.AllowsBinaryFrames
            ? packet.ToBinary()
            : new Unicast(link.Peer, UnicastKind.Session, packet.ToJson()).ToFrame();
        if (classes == TrafficClasses.None)
        {
            link.Actor.Tell(new RemotePeerProtocol.SendPacket(frame));
            return;
        }

        Flow.Add(frame.Length, classes);
        link.Actor.Tell(new RemotePeerProtocol.SendInFlow(Flow, frame, classes));
    }
}
