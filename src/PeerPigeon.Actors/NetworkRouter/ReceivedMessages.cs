using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>Direct messages for us: each is opened, acknowledged, and delivered once.</summary>
/// <param name="counters">Count their hops.</param>
/// <param name="memory">Knows which came before.</param>
/// <param name="secrecy">Opens them.</param>
/// <param name="routed">Takes the acknowledgements back.</param>
/// <param name="application">Gets the messages.</param>
/// <param name="clock">The time.</param>
internal sealed class ReceivedMessages(
    RoutingCounters counters, NetworkMemory memory, MessageSecrecy secrecy, RoutedFrames routed, IActorRef application, IActorClock clock)
{
    /// <summary>A message came.</summary>
    /// <returns>Null if it was delivered; else why not, and the frame is the caller's.</returns>
    public DropReason? Take(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        if (signature.Settle() == FrameStanding.Forged)
            return DropReason.ForgedSignature;
        RawJson opened = default;
        // What we cannot read has not arrived: its sender tries again, with our newest key.
        bool isForUsAlone = SealedContent.TryRead(frame.Content, out SealedContent? content);
        bool isOpened = isForUsAlone
            ? signature.IsVerified && secrecy.TryOpen(frame, content!, out opened)
            : secrecy.TryOpenForMembers(frame, out opened);
        // What is not for our keys is the application's to read.
        if (isOpened && !isForUsAlone && opened.IsAbsent)
            isForUsAlone = secrecy.TryOpenFromBrowser(frame, out opened);
        if (!isOpened)
            return DropReason.NotOpened;

        counters.Arrived(frame.Hops);
        // Only native peers name the message beside the frame, and only they know what an acknowledgement is.
        if (frame.Message is { } message)
            routed.Notify(frame.From, new RouteNotice.Arrived(message), route.Via);
        if (!memory.Direct.Add(SaidBy(frame, signature), clock.Now))
            return DropReason.DuplicateDirect;
        application.Tell(new Deliver(frame, route.Via, route.Inbound) { Standing = signature.Known, Opened = opened, IsForUsAlone = isForUsAlone });
        return null;
    }

    // Whoever relays a message knows its id, and could say something else under it before.
    private static FrameId SaidBy(GossipFrame frame, SignatureCheck signature) =>
        FrameId.FromText($"{frame.From.ToLowerCase()} {frame.Message ?? frame.Id} {signature.Known}");
}
