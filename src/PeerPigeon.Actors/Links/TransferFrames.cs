using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Dispatches received transfer frames to an outgoing transfer of this link, or to the actor that owns the incoming transfers.</summary>
/// <param name="outgoing">The transfers to the neighbour.</param>
/// <param name="streams">The network's <see cref="StreamsActor"/>.</param>
/// <param name="self">The link's actor, which receives the replies.</param>
internal sealed class TransferFrames(RemoteEnd remote, OutgoingTransfers outgoing, IActorRef streams, IActorRef self)
{
    private bool _hasIncoming;

    /// <param name="bytes">The binary frame that it announced, if any.</param>
    public void Take(LinkControl.Transfer frame, InboundFrame? bytes = null)
    {
        if (bytes is null && outgoing.TryTake(frame))
            return;
        _hasIncoming = true;
        streams.Tell(new TransferProtocol.FrameReceived(remote.Id, remote.Link is { IsProven: true }, frame, bytes), self);
    }

    public void OnLinkEnded(LinkEnding ending)
    {
        outgoing.BreakAll(ending);
        if (_hasIncoming)
            streams.Tell(new TransferProtocol.LinkEnded(ending), self);
        _hasIncoming = false;
    }
}
