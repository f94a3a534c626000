using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Decides whether the inbox takes, defers or refuses an offered message, and stores it.</summary>
internal sealed class InboxIntake(QueueContext context, DurableInbox inbox, IncomingTable table, Receivers receivers)
{
    // Blocked topics may fill this part of a quota. Their further messages wait at their senders.
    private const int BlockedDivisor = 4;

    // A full disk still takes this much at a time from its reserve, so that the device can still receive a command to clean up.
    private const int ReserveBytes = 64 * 1024;

    // Within these bounds, a message keeps its content in memory, which saves decrypting it again for its delivery.
    private const int MaxOpened = 1024, MaxOpenedBytes = 2048;

    // A message that a full disk has refused for this long is deferred, so that the other topics of its sender can pass it.
    private static readonly TimeSpan MaxRefusalTime = TimeSpan.FromMinutes(1);

    // Only a write shows whether a full disk has room again. Keeping the content saves its transfer for each attempt.
    private readonly TwoGenerationDictionary<ItemKey, Arrival> _refused = new(2);

    public MessageSources Sources { get; } = new(context, inbox.Knows);

    /// <param name="member">The sender, or a custodian.</param>
    /// <param name="deadline">When it expires in <see cref="QueueContext.Steady"/> time, according to that member.</param>
    public OfferAnswer OnOffer(PeerId member, QueuePacket.Offer offer, long deadline)
    {
        ItemKey key = offer.Key;
        bool isDirect = member == key.From;
        if (isDirect)
            inbox.Kept.OnOffered(key, deadline);

        IncomingMessage? known = table.Find(key);
        if (known is not null)
            OnRepeated(known, member, deadline);
        if (known is not { IsDeferred: true } && inbox.Knows(key))
            return OfferAnswer.Stored;

        // A custodian could lie about the time that is left, so without the sender, this peer's own clock decides.
        if (!isDirect)
            deadline = inbox.ExpiryOf(key) - context.ClockStep;

        // A removed sender cannot retry what has expired, so that is stored, and then kept.
        if (deadline <= context.Steady && !context.IsRemoved(key.From))
            return OfferAnswer.Skipped;

        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        OfferAnswer? refusal = known is null ? AdmitNew(member, offer, size) : AdmitDeferred(member, offer, known, size);
        return refusal ?? Accept(member, offer, known, deadline);
    }

    /// <summary>The answer to an offer of a message or a cancellation, once its commit has ended.</summary>
    public (OfferAnswer, QueueState) Confirm(PeerId member, ItemKey key, OfferAnswer result, bool mayDefer)
    {
        if (key.IsNotice)
            return (OfferAnswer.Done, inbox.OutcomeOf(key));

        IncomingMessage? message = table.Find(key);
        if (message is { IsDeferred: true })
            return (mayDefer ? OfferAnswer.Deferred : OfferAnswer.Full, default);
        if (message is not null)
            return (OfferAnswer.Stored, default);

        return inbox.OutcomeOf(key) switch
        {
            QueueState.Waiting when inbox.Knows(key) => (OfferAnswer.Stored, default),
            QueueState.Waiting when result == OfferAnswer.Done => (result, QueueState.Rejected),
            QueueState.Waiting => (OfferAnswer.Full, default),

            // The receipt has the details.
            _ when member == key.From && inbox.HasPendingReceipt(key) => (OfferAnswer.Stored, default),
            QueueState state => (OfferAnswer.Done, state),
        };
    }

    /// <param name="body">The same, encrypted; null to defer it.</param>
    /// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
    /// <param name="onRefused">Called if the disk refuses it.</param>
    public IncomingMessage Add(ItemKey key, MessageContent content, byte[]? body, long deadline, Action? onRefused) =>
        Store(key, content, body, deadline, onRefused, mayBeRefused: true);

    /// <summary>Replaces one of the <see cref="PredecessorMessages"/>. It may be the last copy, so a full disk only delays the change.</summary>
    public void AddDecrypted(ItemKey key, MessageContent content, byte[] body) =>
        Store(key, content, body, inbox.ExpiryOf(key) - context.ClockStep, onRefused: null, mayBeRefused: false);

    /// <summary>Remembers a custodian of a waiting or a kept message, to tell it the outcome.</summary>
    public void AddCustodian(IncomingMessage message, PeerId custodian)
    {
        if (message.Custodians.Length >= IncomingMessage.MaxCustodians || message.Custodians.Contains(custodian))
            return;
        message.Custodians = message.Custodians.Add(custodian);
        if (message.IsSpilled && !message.IsRemoved)
            table.OnChanged(message);
    }

    /// <returns>Null if the message may be stored.</returns>
    private OfferAnswer? AdmitNew(PeerId member, QueuePacket.Offer offer, int size)
    {
        // Only the sender knows which of its messages belong to a blocked topic, and can keep them off the line.
        PeerId sender = offer.Key.From;
        bool isLeftToSender = member != sender && table.Senders.GetValueOrDefault(sender)?.Requests.Deferred > 0 && context.Members.IsPresent(sender);
        if (isLeftToSender)
            return OfferAnswer.Later;
        if (!Sources.TryBecomeSource(member, sender, size))
            return OfferAnswer.Later;

        return HasRoom(offer, size, isAwaited: false) && table.Memory.Admits() ? null : OfferAnswer.Full;
    }

    /// <returns>Null if the content may be stored.</returns>
    private OfferAnswer? AdmitDeferred(PeerId member, QueuePacket.Offer offer, IncomingMessage known, int size)
    {
        ItemKey key = offer.Key;
        if (offer.MayDefer && ShouldDefer(key, known.Topic, size))
        {
            known.WantedAt = null;
            return OfferAnswer.Deferred;
        }

        // Each failed write ends the sender's round, so the disk is tried again only when this peer has asked for the content.
        bool awaitsDisk = known.Requests == 0 && _refused.TryGetValue(key, out _);
        if (awaitsDisk && offer.MayDefer && context.Members.IsPresent(key.From))
            return OfferAnswer.Deferred;
        if (!Sources.TryBecomeSource(member, key.From, size))
            return OfferAnswer.Later;

        SenderInbox sender = table.Senders[key.From];
        sender.Requests.OnWanted(known);
        return HasRoom(offer, size, isAwaited: sender.FirstOf(known.Topic) == known) ? null : OfferAnswer.Full;
    }

    // One message may exceed a quota: one that those in the inbox wait for, or one so large that it may never fit and would block its sender.
    private bool HasRoom(QueuePacket.Offer offer, int size, bool isAwaited)
    {
        ItemKey key = offer.Key;
        if (table.Quota.Allows(key.From, key.To, size))
            return true;

        return offer.MayDefer && (isAwaited || !table.Quota.Exceeds(divisor: 2, key.From, key.To, size: 0));
    }

    /// <summary>Stores an offered message, or the content of a known one that was deferred.</summary>
    private OfferAnswer Accept(PeerId member, QueuePacket.Offer offer, IncomingMessage? known, long deadline)
    {
        ItemKey key = offer.Key;
        if (TakeBody(offer) is not { } arrival)
            return OfferAnswer.Wanted;

        if (context.Cipher.OpenMessage(key, arrival.Body) is not { } opened)
        {
            context.Warn(key.Id, $"the copy from {context.View.LabelOf(member)} cannot be decrypted, or is malformed");
            return OfferAnswer.Done;
        }

        if (!context.Mesh.HasState)
        {
            inbox.Record(key, QueueState.Rejected, deadline);
            Outcome outcome = new(QueueState.Rejected, Cause: RejectionCause.NoState);
            inbox.SendReceipt(key, opened.Content.MessageId, opened.SenderKey, outcome, deadline);
            return OfferAnswer.Stored;
        }

        bool cameFromCustodian = member != key.From;
        if (known is null && cameFromCustodian && Sources.HasGap(key, opened.Content.After))
            return OfferAnswer.Later;

        if (known is null)
            AddNew(member, offer, opened, arrival, deadline);
        else
            AddContent(known, arrival.Body, RememberIfLarge(key, arrival));

        Sources.OnSupplied(member, key.From);
        return OfferAnswer.Stored;
    }

    private Arrival? TakeBody(QueuePacket.Offer offer)
    {
        if (!offer.Body.IsEmpty)
            return new Arrival(offer.Body.ToArray(), context.Clock.Now);

        return _refused.Remove(offer.Key, out Arrival? refused) ? refused : null;
    }

    private Action? RememberIfLarge(ItemKey key, Arrival arrival) => arrival.Body.Length > ReserveBytes ? () => _refused.Set(key, arrival) : null;

    private void AddNew(PeerId member, QueuePacket.Offer offer, OpenedMessage opened, Arrival arrival, long deadline)
    {
        ItemKey key = offer.Key;
        bool cameFromCustodian = member != key.From;
        bool awaitsDisk = !cameFromCustodian && MayUseReserve(0) && context.Clock.Now - arrival.At >= MaxRefusalTime;
        bool mustWait = offer.MayDefer && (awaitsDisk || ShouldDefer(key, opened.Content.Payload.Topic, arrival.Body.Length + QueueQuota.Overhead));
        bool defers = mustWait && table.DeferredQuota.Allows(key.From, key.To, QueueQuota.Overhead);
        Action? remember = RememberIfLarge(key, arrival);
        if (defers && awaitsDisk)
            remember?.Invoke();

        IncomingMessage message = defers
            ? Add(key, opened.Content, body: null, deadline, onRefused: null)
            : Add(key, opened.Content, arrival.Body, deadline, remember);

        if (!defers && arrival.Body.Length <= MaxOpenedBytes && table.InMemory.Count <= MaxOpened)
            message.Opened = opened;
        if (cameFromCustodian)
            AddCustodian(message, member);
    }

    private bool ShouldDefer(ItemKey key, string topic, int size) => table.Quota.Exceeds(BlockedDivisor, key.From, key.To, size)
        && (table.Senders.GetValueOrDefault(key.From)?.IsBlocked(topic) == true || receivers.Find(topic, isWork: false) is null);

    // A message in the reserve is never refused, so it would overtake an earlier one that the disk may still refuse.
    private bool MayUseReserve(int bytes) =>
        context.Journal is { IsFull: true, HasNewMessages: false } && table.ReserveBytes + bytes <= ReserveBytes;

    private IncomingMessage Store(ItemKey key, MessageContent content, byte[]? body, long deadline, Action? onRefused, bool mayBeRefused)
    {
        IncomingMessage message = new(context.Journal.NewRow(), key, content.Payload.Topic, (body?.Length ?? 0) + QueueQuota.Overhead)
        {
            IsStrict = content.IsStrict, StoredAt = context.Now, Deadline = deadline, IsDeferred = body is null,
            UsesReserve = MayUseReserve(body?.Length ?? 0),
        };
        table.Add(message);
        context.Journal.Add(message, body, message.UsesReserve || !mayBeRefused ? null : _ =>
        {
            inbox.Remove(message);
            onRefused?.Invoke();
        });
        if (inbox.Kept.Find(key) is { IsForPredecessor: true } copy)
        {
            message.Custodians = copy.Custodians;
            inbox.Kept.Delete(copy);
        }

        context.Journal.AfterCommit(() => table.SpillIfBeyondWindow(message));
        return message;
    }

    private void AddContent(IncomingMessage message, byte[] body, Action? onRefused)
    {
        table.SetContent(message, body.Length, MayUseReserve(body.Length));
        context.Journal.Add(message, body, message.UsesReserve ? null : _ =>
        {
            onRefused?.Invoke();
            if (message.IsRemoved)
                return;
            table.SetContent(message, bytes: null, usesReserve: false);
            context.Journal.SaveWithoutBody(message);
        });
    }

    private void OnRepeated(IncomingMessage message, PeerId member, long deadline)
    {
        if (member != message.Key.From)
        {
            AddCustodian(message, member);
            return;
        }

        // The sender's clock decides when the sender is there to report it. Smaller differences are transit time.
        if (Math.Abs(message.Deadline - deadline) > MessageSources.SourceTimeout.TotalMilliseconds)
        {
            message.Deadline = deadline;
            table.OnChanged(message);
            context.Journal.Save(message);
        }

        if (message.Reason.Length > 0)
            inbox.Senders[member].Report(message);
    }

    /// <summary>The body of a message, and when it first arrived.</summary>
    private sealed record Arrival(byte[] Body, MonotonicTime At);
}
