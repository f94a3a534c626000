using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Handles direct messages addressed to this peer: decrypts and acknowledges each, and delivers it once.</summary>
/// <param name="counters">Records the hop counts.</param>
/// <param name="memory">Detects duplicates.</param>
/// <param name="routed">Sends the acknowledgements.</param>
/// <param name="application">Receives the messages.</param>
internal sealed class ReceivedMessages(
    RoutingCounters counters, NetworkMemory memory, MessageEncryption encryption, RoutedFrames routed, IActorRef application, IActorClock clock)
{
    /// <summary>Handles a received direct message.</summary>
    /// <returns>Null if it was delivered. Otherwise the drop reason, and the caller must release the frame.</returns>
    public DropReason? Receive(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        if (signature.Verify() == FrameStanding.Forged)
            return DropReason.ForgedSignature;
        RawJson opened = default;
        // A message that cannot be decrypted is not acknowledged, so its sender retries with this peer's newest key.
        bool isEndToEnd = SealedContent.TryRead(frame.Content, out SealedContent? content);
        bool isOpened = isEndToEnd
            ? signature.IsVerified && encryption.TryOpen(frame, content!, out opened)
            : encryption.TryOpenForMembers(frame, out opened);
        // Content that the legacy key does not decrypt goes to the application unchanged.
        if (isOpened && !isEndToEnd && opened.IsAbsent)
            isEndToEnd = encryption.TryOpenFromLegacy(frame, out opened);
        if (!isOpened)
            return DropReason.NotOpened;

        counters.Arrived(frame.Hops);
        // Only native peers send a message id besides the frame id, and only they understand acknowledgements.
        if (frame.Message is { } message)
            routed.Notify(frame.From, new RouteNotice.Arrived(message), route.Via);
        if (!memory.Direct.Add(DeduplicationKey(frame, signature), clock.Now))
            return DropReason.DuplicateDirect;
        application.Tell(new Deliver(frame, route.Via, route.Inbound) { Standing = signature.Status, Opened = opened, IsForUsAlone = isEndToEnd });
        return null;
    }

    // Includes sender and signature status, because a forwarding peer knows the message id and could send other content under it first.
    private static FrameId DeduplicationKey(GossipFrame frame, SignatureCheck signature) =>
        FrameId.FromText($"{frame.From.ToLowerCase()} {frame.Message ?? frame.Id} {signature.Status}");
}
