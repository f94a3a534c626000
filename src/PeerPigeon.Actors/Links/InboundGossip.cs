using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Rate-limits a neighbour's gossip frames and DHT messages, and passes them to the router.</summary>
/// <remarks>
/// Excess frames are delayed, not dropped, because an honest neighbour may publish or forward a lot. A delayed frame keeps its space in the link's
/// receive window. When the window is full, the link is no longer read, which slows the sender down.
/// </remarks>
/// <param name="mesh">Provides the rate limit.</param>
/// <param name="router">Receives the frames.</param>
internal sealed class InboundGossip(MeshContext mesh, PeerId from, IActorRef router, IActorClock clock)
{
    private readonly RateLimit _rate = new(mesh.Settings.Scoring.FramesPerSecond, mesh.Settings.Scoring.FrameBurst);
    private readonly Queue<NetworkRouterProtocol.ICommand> _waiting = [];      // no more than the link's receive window holds

    /// <summary>Passes a frame to the router, now or when the rate limit allows. The last actor to handle it releases it.</summary>
    public void Take(GossipFrame frame, InboundFrame inbound) => Take(new NetworkRouterProtocol.RouteFrame(frame, from, inbound));

    /// <inheritdoc cref="Take(GossipFrame, InboundFrame)" />
    public void Take(LinkControl.Records datagram, InboundFrame inbound)
    {
        UnicastKind kind = Unicast.KindOf(datagram.Content);
        if (kind != UnicastKind.Session)
        {
            Take(new NetworkRouterProtocol.LinkDatagramReceived(from, kind, datagram.Content, inbound));
        }
        else if (SessionPacket.TryRead(datagram.Content, out SessionPacket packet))
        {
            Take(new NetworkRouterProtocol.LinkPacketReceived(from, packet, inbound));
        }
        else
        {
            mesh.Counters.Drop(DropReason.InvalidContent);
            inbound.Release();
        }
    }

    /// <summary>Passes on a session packet from a binary frame. It is not counted: sessions have flow control, and nothing is forwarded.</summary>
    public void TakePacket(InboundFrame inbound) =>
        router.Tell(new NetworkRouterProtocol.LinkPacketReceived(from, SessionPacket.FromBinary(inbound.Payload), inbound));

    private void Take(NetworkRouterProtocol.ICommand arrived)
    {
        if (_waiting.Count == 0 && _rate.TryTake(clock.Now))
        {
            router.Tell(arrived);
            return;
        }

        mesh.Counters.Gossip.CountSlowed();
        _waiting.Enqueue(arrived);
        if (_waiting.Count == 1)
            ScheduleDrain();
    }

    /// <summary>Passes all delayed frames to the router when the link closes.</summary>
    public void Flush()
    {
        if (_waiting.Count > 0)
            clock.Cancel("slowed");
        while (_waiting.Count > 0)
            router.Tell(_waiting.Dequeue());
    }

    private void Drain()
    {
        MonotonicTime now = clock.Now;
        while (_waiting.Count > 0 && _rate.TryTake(now))
            router.Tell(_waiting.Dequeue());
        if (_waiting.Count > 0)
            ScheduleDrain();
    }

    private void ScheduleDrain()
    {
        TimeSpan wait = _rate.Wait(clock.Now);
        TimeSpan min = mesh.Settings.Link.DrainInterval;
        clock.Once("slowed", wait > min ? wait : min, Drain);
    }
}
