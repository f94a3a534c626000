using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Stores the messages for this peer, recognizes repeated copies, and records and reports each outcome.</summary>
internal sealed class DurableInbox
{
    public const string CancelledReason = "a sender has cancelled a message of this call";

    // Blocked topics may fill this part of a quota. Their further messages wait at their senders.
    private const int BlockedDivisor = 4;

    // A full disk still takes this much at a time from its reserve, so that the device can still receive a command to clean up.
    private const int ReserveBytes = 64 * 1024;

    // A message that a full disk has refused for this long is deferred, so that the other topics of its sender can pass it.
    private static readonly TimeSpan MaxRefusalTime = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly HeldItems _held;
    private readonly Receivers _receivers;
    private readonly HandledMessages _handled;
    private readonly IncomingTable _table;

    // Only a write shows whether a full disk has room again. Keeping the content saves its transfer for each attempt.
    private readonly TwoGenerationDictionary<ItemKey, (ReadOnlyMemory<byte> Body, TimeSpan Since)> _refused = new(2);

    public DurableInbox(QueueContext context, HeldItems held, Receivers receivers, Func<To, string> describe)
    {
        (_context, _held, _receivers, _handled) = (context, held, receivers, new(context, FinishHandled));
        _table = new(context, describe, sender => new(context, this, receivers, sender), Expire);
        (Kept, Sources) = (new(context, _table), new(context, Knows));
        receivers.Changed += Kept.RestoreUnreadable;
        receivers.Changed += () => ForEachSender(sender => sender.OnReceiversChanged());
        receivers.Slots.LongRunsChanged += () => ForEachSender(sender => sender.OnReceiversChanged());
    }

    /// <summary>Raised when the outcome of a message is on the disk.</summary>
    public event Action<ItemKey>? Finished;

    /// <summary>Raised when a sender has cancelled a message that is not stored here, and may therefore be work.</summary>
    public event Action<ItemKey>? Cancelled;

    public QueueQuota Quota => _table.Quota;

    public IEnumerable<BlockedTopic> Blocked => Senders.Values.SelectMany(sender => sender.Blocked).Concat(Kept.Blocked);

    public DepthCounter Depths => _table.Depths;

    public KeptMessages Kept { get; }

    public MessageSources Sources { get; }

    public IReadOnlyDictionary<PeerIdentity, SenderInbox> Senders => _table.Senders;

    public IncomingMessage? Find(ItemKey key) => _table.Find(key);

    public QueueState OutcomeOf(ItemKey key) => _handled.Contains(key) ? QueueState.Handled : _context.Ledger.Get(key.From, key.Id);

    /// <summary>Whether a message is here, or has been here.</summary>
    public bool Knows(ItemKey key) =>
        Find(key) is not null || Kept.Find(key) is { IsForPredecessor: false } || OutcomeOf(key) != QueueState.Waiting;

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        IncomingMessage message = IncomingMessage.Read(row, ref fields);
        if (fields.HasFailed || (Find(message.Key) ?? Kept.Find(message.Key)) is not null)
            return false;
        if (message.Key.To != _context.Self)
        {
            _context.Warn(message.Key.Id, $"it is addressed to peer {message.Key.To}; start with the key of that peer to receive it");
            return true;
        }

        message.Deadline = _context.Reload(message.Deadline, message.Key.Id.Expires);
        if (message.IsHandled)
            return _handled.Load(message);
        if (message.Failure is not null)
        {
            Kept.Load(message);
            return true;
        }

        _table.Add(message);
        _table.SpillIfBeyondWindow(message);
        return true;
    }

    public void Start()
    {
        _handled.Flush();
        Kept.Start();
        ForEachSender(sender => sender.IsUnconfirmed = true);
        foreach (IncomingMessage cancelled in _table.InMemory.Where(message => message.IsCancelled).ToArray())
            Finish(cancelled, QueueState.Cancelled);
        if (Senders.Count > 0)
            _context.WhenSettled(() => ForEachSender(sender => sender.Confirm()));
    }

    /// <param name="member">The sender, or a custodian.</param>
    /// <param name="offer">The offer.</param>
    /// <param name="deadline">When it expires in <see cref="QueueContext.Steady"/> time, according to that member.</param>
    public OfferAnswer OnOffer(PeerId member, QueuePacket.Offer offer, long deadline)
    {
        (ItemKey key, bool isDirect) = (offer.Key, member == offer.Key.From);
        if (isDirect)
            Kept.OnOffered(key, deadline);
        IncomingMessage? known = Find(key);
        if (known is not null)
            OnRepeated(known, member, deadline);
        if (known is not { IsDeferred: true } && Knows(key))
            return OfferAnswer.Stored;

        // A custodian could lie about the time that is left, so without the sender, this peer's own clock decides.
        deadline = isDirect ? deadline : ExpiryOf(key) - _context.ClockStep;

        // A removed sender cannot retry what has expired, so that is stored, and then kept.
        if (deadline <= _context.Steady && !_context.IsRemoved(key.From))
            return OfferAnswer.Skipped;
        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        SenderInbox? sender = Senders.GetValueOrDefault(key.From);
        if (known is not null && offer.MayDefer && ShouldDefer(key, known.Topic, size))
        {
            known.WantedAt = null;
            return OfferAnswer.Deferred;
        }

        // Each failed write ends the sender's round, so the disk is tried again only when this peer has asked for the content.
        if (known is { Requests: 0 } && offer.MayDefer && _refused.TryGetValue(key, out _) && _context.Members.IsPresent(key.From))
            return OfferAnswer.Deferred;

        // Only the sender knows which of its messages belong to a blocked topic, and can keep them off the line.
        bool isLeftToSender = known is null && !isDirect && sender?.Requests.Deferred > 0 && _context.Members.IsPresent(key.From);
        if (isLeftToSender || !Sources.TryBecomeSource(member, key.From, size))
            return OfferAnswer.Later;
        if (known is not null)
            sender!.Requests.OnWanted(known);

        // One message may exceed a quota: one that those in the inbox wait for, or one so large that it may never fit and would block its sender.
        bool hasRoom = Quota.Allows(key.From, key.To, size) || (offer.MayDefer
            && ((known is not null && sender!.FirstOf(known.Topic) == known) || !Quota.Exceeds(divisor: 2, key.From, key.To, size: 0)));
        return hasRoom ? Accept(member, offer, known, deadline) : OfferAnswer.Full;
    }

    /// <summary>Stores an offered message, or the content of a known one that was deferred.</summary>
    private OfferAnswer Accept(PeerId member, QueuePacket.Offer offer, IncomingMessage? known, long deadline)
    {
        ItemKey key = offer.Key;
        bool isDirect = member == key.From;
        TimeSpan now = _context.Clock.Elapsed;
        (ReadOnlyMemory<byte> body, TimeSpan refusedSince) =
            offer.Body.IsEmpty && _refused.Remove(key, out var refused) ? refused : (offer.Body, now);
        if (body.IsEmpty)
            return OfferAnswer.Wanted;
        if (MessageContent.Read(_context.Cipher.Open(key, body)) is not { } content)
        {
            _context.Warn(key.Id, $"the copy from {_context.View.LabelOf(member)} cannot be decrypted, or is malformed");
            return OfferAnswer.Done;
        }

        if (!_context.Mesh.HasState)
        {
            Record(key, QueueState.Rejected, deadline);
            Outcome outcome = new(QueueState.Rejected, Cause: RejectionCause.NoState);
            SendReceipt(key, content.MessageId, ItemCipher.PublicKeyOf(body), outcome, deadline);
        }
        else if (known is not null || isDirect || !Sources.HasGap(key, content.After))
        {
            byte[] copy = body.ToArray();
            Action? onRefused = copy.Length > ReserveBytes ? () => _refused.Set(key, (copy, refusedSince)) : null;
            bool awaitsDisk = isDirect && known is null && now - refusedSince >= MaxRefusalTime && MayUseReserve(0);
            bool defers = offer.MayDefer && (awaitsDisk || ShouldDefer(key, content.Payload.Topic, copy.Length + QueueQuota.Overhead))
                && _table.DeferredQuota.Allows(key.From, key.To, QueueQuota.Overhead);
            if (defers && awaitsDisk)
                onRefused?.Invoke();
            if (known is not null)
                AddContent(known, copy, onRefused);
            else if (Add(key, content, defers ? null : copy, deadline, defers ? null : onRefused) is var added && !isDirect)
                AddCustodian(added, member);
            Sources.OnSupplied(member, key.From);
        }

        return Knows(key) ? OfferAnswer.Stored : OfferAnswer.Later;
    }

    /// <summary>The answer to an offer of a message or a cancellation, once its commit has ended.</summary>
    public (OfferAnswer, QueueState) Confirm(PeerId member, ItemKey key, OfferAnswer result, bool mayDefer) => OutcomeOf(key) switch
    {
        var state when key.IsNotice => (OfferAnswer.Done, state),
        _ when Find(key) is { } message => (!message.IsDeferred ? OfferAnswer.Stored : mayDefer ? OfferAnswer.Deferred : OfferAnswer.Full, default),
        QueueState.Waiting when Knows(key) => (OfferAnswer.Stored, default),
        QueueState.Waiting => result == OfferAnswer.Done ? (result, QueueState.Rejected) : (OfferAnswer.Full, default),

        // The receipt, which has the details, is on its way.
        _ when member == key.From && (_held.Contains(ReceiptOf(key)) || _handled.Contains(key)) => (OfferAnswer.Stored, default),
        var state => (OfferAnswer.Done, state),
    };

    /// <param name="key">The message.</param>
    /// <param name="content">Its content.</param>
    /// <param name="body">The same, encrypted; null to defer it.</param>
    /// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
    /// <param name="onRefused">Called if the disk refuses it.</param>
    public IncomingMessage Add(ItemKey key, MessageContent content, byte[]? body, long deadline, Action? onRefused) =>
        Store(key, content, body, deadline, onRefused, mayBeRefused: true);

    /// <summary>Replaces one of the <see cref="PredecessorMessages"/>. It may be the last copy, so a full disk only delays the change.</summary>
    public void AddDecrypted(ItemKey key, MessageContent content, byte[] body) =>
        Store(key, content, body, ExpiryOf(key) - _context.ClockStep, onRefused: null, mayBeRefused: false);

    /// <summary>Remembers a custodian of a waiting or a kept message, to tell it the outcome.</summary>
    public void AddCustodian(IncomingMessage message, PeerId custodian)
    {
        if (message.Custodians.Length >= IncomingMessage.MaxCustodians || message.Custodians.Contains(custodian))
            return;
        message.Custodians = message.Custodians.Add(custodian);
        if (message.IsSpilled && !message.IsRemoved)
            _table.OnChanged(message);
    }

    public void OnCancellation(ItemKey cancellation)
    {
        ItemKey key = cancellation with { Kind = ItemKind.Message };
        if (Kept.Find(key) is { } kept)
            Kept.Delete(kept);
        if (Find(key) is not { } message)
        {
            if (!Knows(key))
                Record(key, QueueState.Cancelled, deadline: _context.Steady);
            Cancelled?.Invoke(key);
        }
        else if (message.Item?.Run is { HasStarted: true } run)
        {
            message.IsCancelled = true;
            _context.Journal.Save(message);
            run.Interrupt(CancelledReason);
        }
        else
        {
            Finish(message, QueueState.Cancelled);
        }
    }

    /// <summary>The sender does not wait for these messages any more.</summary>
    public void OnFinished(PeerId sender, QueuePacket.Finished finished)
    {
        Kept.OnFinished(sender, finished.Ids);
        if (Senders.GetValueOrDefault(sender) is not { } inbox)
            return;
        var hasDropped = false;
        foreach (IncomingMessage message in finished.Ids.Select(id => Find(new(sender, _context.Self, id))).OfType<IncomingMessage>())
        {
            if (!inbox.IsUnconfirmed && !message.IsDeferred)
                continue;
            Finish(message, QueueState.Cancelled);
            hasDropped = true;
        }

        inbox.OnConfirmed(hasDropped);
    }

    /// <summary>Reads a stored message, and the public key of its sender.</summary>
    /// <returns>Null if it is damaged, or the disk cannot be read at the moment.</returns>
    public (MessageContent Content, string SenderKey)? Read(IncomingMessage message, out bool isDamaged)
    {
        byte[]? body;
        try
        {
            body = _context.Journal.ReadBody(message.Row);
        }
        catch (IOException)
        {
            isDamaged = false;
            return null;
        }

        MessageContent? content = body is null ? null : MessageContent.Read(_context.Cipher.Open(message.Key, body));
        isDamaged = content is null;
        return content is null ? null : (content, ItemCipher.PublicKeyOf(body!));
    }

    /// <summary>Ends a message with the outcome of its delivery, and sends the receipt.</summary>
    public void Complete(IncomingMessage message, DeliveryItem item, Outcome outcome)
    {
        if (outcome.State == QueueState.Handled && !message.IsDocument && Senders[message.Key.From].Messages.Count > 1)
        {
            _table.Remove(message);
            _handled.Add(message, item);
            return;
        }

        if (outcome is { State: QueueState.Rejected, Cause: RejectionCause.Content } && Kept.TryAddUnreadable(message, outcome))
            return;
        _handled.Flush();      // receipts keep their order
        if (outcome.State == QueueState.Handled || message.IsDocument)
            Remove(message);
        else if (_table.Remove(message))
            Kept.Add(message, outcome);
        Announce(message.Key, outcome.State, message.Deadline, message.Custodians);
        if (!message.IsDocument)
            SendReceipt(message.Key, item.Content.MessageId, item.SenderKey, outcome, message.Deadline);
        if (outcome.State != QueueState.Handled)
            _context.Warn(item.Content.MessageId, $"from {_context.View.LabelOf(message.Key.From)} on '{message.Topic}': {outcome.Reason}");
    }

    /// <summary>A receiver has completed a message after its expiry, its cancellation or its time limit.</summary>
    public void OnHandledLate(DeliveryItem item, bool isDocument)
    {
        Outcome handled = new(QueueState.Handled, item.Attempt);
        if (Find(item.Key) is { } message)
        {
            Complete(message, item, handled);
        }
        else if (OutcomeOf(item.Key) != QueueState.Handled)
        {
            if (Kept.Find(item.Key) is { } expired)
                Kept.Delete(expired);
            Announce(item.Key, handled.State, item.Deadline, custodians: []);
            if (!isDocument)
                SendReceipt(item.Key, item.Content.MessageId, item.SenderKey, handled, item.Deadline);
        }
    }

    /// <summary>Sends the receipts that were waiting for further ones.</summary>
    public void FlushHandled() => _handled.Flush();

    /// <summary>Ends a message without a receipt.</summary>
    public void Finish(IncomingMessage message, QueueState state)
    {
        Remove(message);
        Announce(message.Key, state, message.Deadline, message.Custodians);
    }

    /// <summary>Ends a message without an outcome, because its sender may disagree about the time.</summary>
    public void Expire(IncomingMessage message)
    {
        if (message.IsDeferred || message.IsDocument || message.IsCancelled)
            Remove(message);
        else if (_table.Remove(message))
            Kept.Add(message, new(QueueState.Expired, message.Attempts, message.Reason));
    }

    /// <summary>Erases a kept message for the operator. The outcome keeps custodians from delivering it again.</summary>
    public void Purge(IncomingMessage kept)
    {
        Kept.End(kept);
        if (!kept.IsForPredecessor)      // its sender may still send it
            Announce(kept.Key, kept.Failure!.State, kept.Deadline, kept.Custodians);
    }

    /// <summary>Remembers an outcome for as long as a copy could be accepted, by either clock.</summary>
    public void Record(ItemKey key, QueueState state, long deadline) =>
        _context.Ledger.Set(key.From, key.To, key.Id, state, Math.Max(deadline + _context.ClockStep, ExpiryOf(key)) + DurableId.Retention);

    /// <summary>Remembers the outcome of work for a week. Only its sender can repeat it, and could as well assign it to another worker.</summary>
    public void RecordWork(ItemKey key, QueueState state) => _context.Ledger.Set(key.From, key.To, key.Id, state, _context.Now + DurableId.Retention);

    public void SendReceipt(ItemKey key, DurableId messageId, string senderKey, Outcome outcome, long deadline)
    {
        var content = new ArrayBufferWriter<byte>();
        messageId.Write(content);
        outcome.Write(content);
        _held.AddNotice(ReceiptOf(key), senderKey, content.WrittenSpan, deadline + DurableId.Retention, expectsMore: Senders.ContainsKey(key.From));
    }

    /// <summary>Drops a message without an outcome, so that another copy would be accepted.</summary>
    public void Remove(IncomingMessage message) => _table.Delete(message);

    public void OnDamaged(IncomingMessage message)
    {
        _context.Warn(message.Key.Id, "its copy on this disk is damaged; the sender will send it again");
        Discard(message);
    }

    /// <summary>Drops a message that its sender believes to be stored here, and asks for it again.</summary>
    public void Discard(IncomingMessage message)
    {
        Remove(message);
        RequestResend(message.Key.From);
    }

    public void DropFrom(PeerId sender)
    {
        foreach (IncomingMessage kept in Kept.Of(sender))
            _context.WarnOfErasure(kept.Key);
        Kept.DeleteAllOf(sender);
        if (!Senders.TryGetValue(sender, out SenderInbox? inbox))
            return;
        while (inbox.Messages.FirstOrDefault() is { } message)
        {
            _context.WarnOfErasure(message.Key);
            Remove(message);
        }

        RequestResend(sender);
    }

    public void OnRosterChanged()
    {
        foreach (PeerId sender in Senders.Keys.Select(sender => sender.Id).Union(Kept.Senders).Where(_context.IsDiscarded).ToArray())
            DropFrom(sender);
        ForEachSender(sender => sender.Wake());
    }

    public void End() => Array.ForEach([.. _table.InMemory], message => message.Item?.Run?.Cancel());

    private static ItemKey ReceiptOf(ItemKey message) => new(message.To, message.From, message.Id, ItemKind.Receipt);

    private void RequestResend(PeerId sender)
    {
        if (_context.Members.IsPresent(sender))
            _context.Send(sender, new QueuePacket.Resend());
    }

    // A message in the reserve is never refused, so it would overtake an earlier one that the disk may still refuse.
    private bool MayUseReserve(int bytes) =>
        _context.Journal is { IsFull: true, HasNewMessages: false } && _table.ReserveBytes + bytes <= ReserveBytes;

    private bool ShouldDefer(ItemKey key, string topic, int size) => Quota.Exceeds(BlockedDivisor, key.From, key.To, size)
        && (Senders.GetValueOrDefault(key.From)?.IsBlocked(topic) == true || _receivers.Find(topic, isWork: false) is null);

    private IncomingMessage Store(ItemKey key, MessageContent content, byte[]? body, long deadline, Action? onRefused, bool mayBeRefused)
    {
        IncomingMessage message = new(_context.Journal.NewRow(), key, content.Payload.Topic, (body?.Length ?? 0) + QueueQuota.Overhead)
        {
            IsStrict = content.IsStrict, StoredAt = _context.Now, Deadline = deadline, IsDeferred = body is null,
            UsesReserve = MayUseReserve(body?.Length ?? 0),
        };
        _table.Add(message);
        _context.Journal.Add(message, body, message.UsesReserve || !mayBeRefused ? null : _ =>
        {
            Remove(message);
            onRefused?.Invoke();
        });
        if (Kept.Find(key) is { IsForPredecessor: true } copy)
        {
            message.Custodians = copy.Custodians;
            Kept.Delete(copy);
        }

        _context.Journal.AfterCommit(() => _table.SpillIfBeyondWindow(message));
        return message;
    }

    private void AddContent(IncomingMessage message, byte[] body, Action? onRefused)
    {
        _table.SetContent(message, body.Length, MayUseReserve(body.Length));
        _context.Journal.Add(message, body, message.UsesReserve ? null : _ =>
        {
            onRefused?.Invoke();
            if (message.IsRemoved)
                return;
            _table.SetContent(message, bytes: null, usesReserve: false);
            _context.Journal.SaveWithoutBody(message);
        });
    }

    private void FinishHandled(IncomingMessage message, DeliveryItem? item)
    {
        // Without a receipt, the sender learns the outcome when it offers the message again.
        if ((item is null ? Read(message, out _) : (item.Content, item.SenderKey)) is var (content, senderKey))
            SendReceipt(message.Key, content.MessageId, senderKey, new(QueueState.Handled, message.Attempts), message.Deadline);
        _context.Journal.Delete(message.Row, hasBody: true);
        Announce(message.Key, QueueState.Handled, message.Deadline, message.Custodians);
    }

    private void Announce(ItemKey key, QueueState state, long deadline, ImmutableArray<PeerId> custodians)
    {
        Record(key, state, deadline);
        _context.Journal.AfterCommit(() =>
        {
            foreach (PeerId custodian in custodians.Where(_context.Members.IsPresent))
                _context.Send(custodian, new QueuePacket.Release(key));
            Finished?.Invoke(key);
        });
    }

    private long ExpiryOf(ItemKey key) => Math.Min(key.Id.Expires, _context.Now + DurableId.MaxRetention);

    private void OnRepeated(IncomingMessage message, PeerId member, long deadline)
    {
        if (member != message.Key.From)
        {
            AddCustodian(message, member);
            return;
        }

        // The sender's clock decides when the sender is there to report it. Smaller differences are transit time.
        if (message.IsDocument || Math.Abs(message.Deadline - deadline) > MessageSources.SourceTimeout.TotalMilliseconds)
        {
            (message.IsDocument, message.Deadline) = (false, deadline);
            _table.OnChanged(message);
            _context.Journal.Save(message);
        }

        if (message.Reason.Length > 0)
            Senders[member].Report(message);
    }

    private void ForEachSender(Action<SenderInbox> then) => Array.ForEach([.. Senders.Values], then);
}
