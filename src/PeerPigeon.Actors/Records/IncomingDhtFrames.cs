using System.Collections.Immutable;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Parses, rate-limits and authenticates incoming DHT frames, then dispatches their requests and responses.</summary>
/// <remarks>Frames with a forged sender are dropped here.</remarks>
internal sealed class IncomingDhtFrames(
    MeshContext mesh, DhtMembers members, DhtBatcher batcher, RequestRateLimiter rateLimiter,
    RecordValidator checks, DhtRequests requests, MemberRequests memberRequests, WatchedKeys watched)
{
    private const double CostWithoutRecords = 0.1;

    /// <summary>Handles a routed frame, which may have crossed several links.</summary>
    public void OnReceived(NetworkRouterProtocol.Heard received)
    {
        GossipFrame frame = received.Frame;
        PeerId? originator = frame.IsSigned && frame.From == received.Via ? received.Via : null;
        bool isVerified = received.Standing == FrameStanding.Verified;
        if (!TryRead(frame.Content, isVerified ? originator : null, out ImmutableArray<RecordMessage> messages))
            return;

        ImmutableArray<RecordMessage> wanted = Wanted(messages, frame.From, received.Via, isVerified, costOfFrame: 1);
        if (!wanted.IsEmpty && IsAuthentic(received, mayBeUnknown: wanted.All(message => message is RecordMessage.Find or RecordMessage.Store)))
            DispatchAll(wanted, frame.From, originator);
    }

    /// <summary>Handles a message from a sealed link, which authenticates the neighbour as its sender.</summary>
    public void OnReceived(NetworkRouterProtocol.LinkDatagramReceived received)
    {
        if (!TryRead(received.Content, received.From, out ImmutableArray<RecordMessage> messages))
            return;
        ImmutableArray<RecordMessage> wanted = Wanted(messages, received.From, received.From, isVerified: true, costOfFrame: 0);
        if (!wanted.IsEmpty)
            DispatchAll(wanted, received.From, received.From);
    }

    // Keeps responses to pending requests, and requests within the rate limit.
    private ImmutableArray<RecordMessage> Wanted(
        ImmutableArray<RecordMessage> messages, PeerId from, PeerId via, bool isVerified, double costOfFrame)
    {
        ImmutableArray<RecordMessage> wanted = messages.RemoveAll(message => message.IsAnswer && !requests.Awaits(message, from));
        for (int unasked = messages.Length - wanted.Length; unasked > 0; unasked--)
            mesh.Counters.Drop(DropReason.DhtUnasked);
        if (wanted.All(message => message.IsAnswer) || rateLimiter.TryTake(via, costOfFrame + CostOf(wanted), out TimeSpan wait))
            return wanted;
        Refuse(wanted, from, isVerified, wait);
        return [.. wanted.Where(message => message.IsAnswer)];
    }

    /// <param name="content">The content of a frame.</param>
    /// <param name="originator">The peer to penalize if it is malformed.</param>
    /// <param name="messages">The parsed messages, without those of unknown types.</param>
    private bool TryRead(RawJson content, PeerId? originator, out ImmutableArray<RecordMessage> messages)
    {
        messages = [];
        if (!RecordMessage.TryRead(content, out RecordMessage? message, out Rejection rejection))
        {
            if (rejection.Reason == RejectReason.None)
                mesh.Counters.Drop(DropReason.UnknownType);
            else
                checks.OnMalformed(originator);
            return false;
        }

        if (message is not RecordMessage.Batch batch)
        {
            messages = [message];
            return true;
        }

        ImmutableArray<RecordMessage>.Builder all = ImmutableArray.CreateBuilder<RecordMessage>(batch.Messages.Length);
        foreach (RawJson part in batch.Messages)
        {
            if (RecordMessage.TryRead(part, out RecordMessage? single, out rejection) && single is not RecordMessage.Batch)
                all.Add(single);
            else if (single is null && rejection.Reason == RejectReason.None)
                mesh.Counters.Drop(DropReason.UnknownType);
            else
                checks.OnMalformed(originator);
        }

        messages = all.DrainToImmutable();
        return true;
    }

    private static double CostOf(ImmutableArray<RecordMessage> messages)
    {
        double cost = 0;
        foreach (RecordMessage message in messages)
            cost += CostOf(message);
        return cost;
    }

    // The unit is one signature check, which dominates the cost: one per frame and one per record. Messages without records cost a fraction.
    private static double CostOf(RecordMessage message) => message switch
    {
        RecordMessage.Store store => store.Records.Length,
        RecordMessage.Changed changed => changed.Records.Length,
        _ => CostWithoutRecords,
    };

    // A Busy reply makes the requester retry later instead of suspecting us. Unverified frames get no reply, as their sender may be forged.
    private void Refuse(ImmutableArray<RecordMessage> messages, PeerId from, bool isVerified, TimeSpan wait)
    {
        foreach (RecordMessage request in messages.Where(message => !message.IsAnswer))
        {
            mesh.Counters.Drop(DropReason.DhtBusy);
            if (isVerified && request.Request > 0)
                batcher.Tell(from, new RecordMessage.Busy(request.Request, (long)Math.Ceiling(wait.TotalMilliseconds)));
        }
    }

    private void DispatchAll(ImmutableArray<RecordMessage> messages, PeerId from, PeerId? originator)
    {
        var responsesDue = 0;
        foreach (RecordMessage message in messages)
            responsesDue += message is { IsAnswer: false, Request: > 0 } ? 1 : 0;
        batcher.OnFrame(from, responsesDue);
        foreach (RecordMessage message in messages)
        {
            if (message.IsAnswer)
                requests.OnAnswer(new DhtResponse(message, originator));
            else if (message is RecordMessage.Changed changed)
                NotifyWatched(changed, originator);
            else
                memberRequests.Serve(message, from, originator);
        }
    }

    private void NotifyWatched(RecordMessage.Changed changed, PeerId? originator)
    {
        foreach (RawJson record in changed.Records)
            watched.OnNotification(record, originator);
    }

    // An unsigned frame is accepted only from a member that does not advertise signatures, that is, one with an assigned id. From an unknown
    // sender only Find and Store are accepted: the frame may impersonate a signing member that is unknown or suspected here.
    private bool IsAuthentic(NetworkRouterProtocol.Heard received, bool mayBeUnknown)
    {
        GossipFrame frame = received.Frame;
        bool isAuthentic = received.Standing == FrameStanding.Verified
            || (frame.Signature is not null ? received.Standing == FrameStanding.Unchecked && mesh.Ports.Verifier.IsVerified(frame)
                : members.TryCapabilities(frame.From, out ImmutableArray<string> capabilities) ? !capabilities.Contains(Capabilities.Signatures)
                : mayBeUnknown);
        if (!isAuthentic)
            mesh.Counters.Drop(DropReason.DhtForged);
        return isAuthentic;
    }
}
