using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The receiving end of transfers. It accepts the offers of a round in order, and answers each after it has reached the disk.</summary>
/// <param name="context">The shared components.</param>
/// <param name="held">Takes items for other members.</param>
/// <param name="inbox">Takes messages and cancellations for this peer.</param>
/// <param name="predecessor">Takes messages for a machine that this one has replaced.</param>
/// <param name="outbox">Takes receipts for this peer.</param>
/// <param name="dispatcher">Takes the receipts of work and events.</param>
/// <param name="isBlocked">Whether the operator has blocked a member.</param>
internal sealed class OfferIntake(
    QueueContext context, HeldItems held, DurableInbox inbox, PredecessorMessages predecessor, DurableOutbox outbox, WorkDispatcher dispatcher,
    Func<PeerId, bool> isBlocked)
{
    // With a smaller difference between the clocks, a message that has expired here is about to expire at its sender too.
    private const long MaxSkew = 5 * TimeSpan.MillisecondsPerMinute;

    private readonly TwoGenerationDictionary<(PeerIdentity Member, FlowKey Flow), Round> _rounds = new(16_384);

    public void OnOffer(PeerId member, QueuePacket.Offer offer, TimeSpan age, QueueSessions.Channel? channel)
    {
        if (offer.IsUnsealed)
        {
            // The session has proved the member, which takes the place of the body's tag.
            if (!member.SameBytes(offer.Key.From) || offer.Key.To != context.Self || context.Cipher.Reseal(offer.Key, offer.Body) is not { } body)
            {
                context.Mesh.Counters.Drop(DropReason.InvalidContent);
                return;
            }

            offer = offer with { Body = body, IsUnsealed = false };
        }

        (PeerIdentity, FlowKey) key = (member, offer.Key.Flow);
        if (offer.Index == 0)
            _rounds.Set(key, new Round(offer.Round, context.Journal.Failures));
        if (context.Journal.Fault is not null)
        {
            context.Send(member, new QueuePacket.Answer(offer.Round, offer.Index, OfferAnswer.Full), channel);
            return;
        }

        // A failed commit may have refused an earlier item of the round.
        bool isSameRound = _rounds.TryPromote(key, out Round? round) && round.Id == offer.Round;
        bool isNext = isSameRound && round!.Next == offer.Index && round.Failures == context.Journal.Failures;
        OfferAnswer result = OfferAnswer.Later;
        if (isNext)
        {
            result = isBlocked(member) || isBlocked(offer.Key.From) ? OfferAnswer.Full : Accept(member, offer, age);
            round!.Next = result is OfferAnswer.Full or OfferAnswer.Later ? -1 : round.Next + 1;
        }

        long id = offer.Round;
        long index = offer.Index;
        ItemKey item = offer.Key;
        bool mayDefer = offer.MayDefer;
        bool isExpiredCopy = IsExpiredCopy(offer);
        bool isSmallAndDirect = member == item.From && item.To == context.Self && offer.MayShareSegment;
        context.Journal.AfterCommit(() =>
        {
            (OfferAnswer answer, QueueState state) = result is OfferAnswer.Stored or OfferAnswer.Done or OfferAnswer.Deferred
                ? Confirm(member, item, result, mayDefer)
                : (result, default);
            if (isExpiredCopy && answer == OfferAnswer.Stored)
                state = QueueState.Expired;
            bool mayWait = isSmallAndDirect && answer == OfferAnswer.Stored;
            context.Send(member, new QueuePacket.Answer(id, index, answer, state) { MayWait = mayWait }, channel);
        });
    }

    /// <summary>Takes a report of success, under the same rules as a receipt. The session has proved its author.</summary>
    public void OnHandled(PeerId member, QueuePacket.Handled report, QueueSessions.Channel? channel)
    {
        ItemKey key = new(member, context.Self, report.Id, ItemKind.Receipt);
        if (context.Journal.Fault is not null || isBlocked(member) || !context.MayCarry(key))
            return;

        OnReceipt(key, report.MessageId, new Outcome(QueueState.Handled, report.Attempts));
        context.Journal.AfterCommit(() => context.Send(member, new QueuePacket.Confirmed(report.Id), channel));
    }

    private OfferAnswer Accept(PeerId member, QueuePacket.Offer offer, TimeSpan age)
    {
        long deadline = context.Steady + Math.Min((long)(offer.TimeLeft - age).TotalMilliseconds, DurableId.MaxRetention);
        if (predecessor.Includes(offer.Key))
            return predecessor.OnOffer(member, offer, deadline);
        if (!context.MayCarry(offer.Key))
            return OfferAnswer.Skipped;
        if (offer.Key.To != context.Self)
            return held.OnOffer(member, offer, deadline);
        if (offer.Key.Kind == ItemKind.Message)
            return inbox.Intake.OnOffer(member, offer, deadline);
        if (offer.Body.IsEmpty)
            return OfferAnswer.Wanted;
        if (context.Cipher.Open(offer.Key, offer.Body) is not { } content)
            context.Mesh.Counters.Drop(DropReason.InvalidContent);
        else if (offer.Key.Kind == ItemKind.Cancellation)
            inbox.OnCancellation(offer.Key);
        else
            OnReceipt(offer.Key, content);
        return OfferAnswer.Done;
    }

    private void OnReceipt(ItemKey key, ReadOnlyMemory<byte> content)
    {
        var fields = new BinaryFieldReader(content);
        DurableId messageId = DurableId.Read(ref fields);
        Outcome outcome = Outcome.Read(ref fields);
        if (fields.HasFailed || outcome.State is not (QueueState.Handled or QueueState.Rejected or QueueState.Dead))
            return;

        OnReceipt(key, messageId, outcome);
    }

    private void OnReceipt(ItemKey key, DurableId messageId, Outcome outcome)
    {
        if (!dispatcher.TryTakeReceipt(key, messageId, outcome))
            outbox.OnReceipt(key, messageId, outcome);
    }

    private (OfferAnswer, QueueState) Confirm(PeerId member, ItemKey key, OfferAnswer result, bool mayDefer)
    {
        if (predecessor.Includes(key))
            return predecessor.Confirm(key);
        if (key.To != context.Self)
            return (held.IsStored(key) ? OfferAnswer.Stored : OfferAnswer.Full, default);
        if (key.Kind == ItemKind.Receipt)
            return (OfferAnswer.Done, default);
        return inbox.Intake.Confirm(member, key, result, mayDefer);
    }

    // An addressee whose clock agrees with this one will skip the copy. It is kept all the same, because this clock may be the wrong one.
    private bool IsExpiredCopy(QueuePacket.Offer offer)
    {
        if (offer.Key.IsNotice || offer.Key.To == context.Self)
            return false;
        long expires = offer.Key.Id.Expires;
        return expires <= context.Now && context.Now - expires + offer.TimeLeft.TotalMilliseconds > MaxSkew;
    }

    private sealed record Round(long Id, long Failures)
    {
        public long Next { get; set; }
    }
}
