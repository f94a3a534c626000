using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Takes the stored messages for this peer to their outcome, which it records and reports.</summary>
internal sealed class DurableInbox
{
    public const string CancelledReason = "a sender has cancelled a message of this call";

    private readonly QueueContext _context;
    private readonly HandledMessages _handled;
    private readonly IncomingTable _table;

    public DurableInbox(QueueContext context, HeldItems held, Receivers receivers, Func<To, string> describe)
    {
        _context = context;
        Receipts = new(context, held);
        _handled = new(context, FinishHandled);
        _table = new(context, describe, sender => new(context, this, receivers, sender), Expire);
        Kept = new(context, _table);
        Intake = new(context, this, _table, receivers);
        held.ReceiptsDrained += Receipts.OnDrained;
        receivers.Changed += Kept.RestoreUnreadable;
        receivers.Changed += () => ForEachSender(sender => sender.OnReceiversChanged());
        receivers.Slots.LongRunsChanged += () => ForEachSender(sender => sender.OnReceiversChanged());
    }

    /// <summary>Raised when a sender has cancelled a message that is not stored here, and may therefore be work.</summary>
    public event Action<ItemKey>? Cancelled;

    public QueueQuota Quota => _table.Quota;

    public IEnumerable<BlockedTopic> Blocked => Senders.Values.SelectMany(sender => sender.Blocked).Concat(Kept.Blocked);

    public DepthCounter Depths => _table.Depths;

    public KeptMessages Kept { get; }

    public Receipts Receipts { get; }

    public InboxIntake Intake { get; }

    public IReadOnlyDictionary<PeerIdentity, SenderInbox> Senders => _table.Senders;

    public IncomingMessage? Find(ItemKey key) => _table.Find(key);

    public QueueState OutcomeOf(ItemKey key) => _handled.Contains(key) ? QueueState.Handled : _context.Ledger.Get(key.From, key.Id);

    /// <summary>Whether a message is here, or has been here.</summary>
    public bool Knows(ItemKey key) =>
        Find(key) is not null || Kept.Find(key) is { IsForPredecessor: false } || OutcomeOf(key) != QueueState.Waiting;

    public bool HasPendingReceipt(ItemKey key) => _handled.Contains(key) || Receipts.IsPending(key);

    /// <summary>When a message expires by this peer's clock.</summary>
    public long ExpiryOf(ItemKey key) => Math.Min(key.Id.Expires, _context.Now + DurableId.MaxRetention);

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
        foreach (IncomingMessage message in finished.Ids.Select(id => Find(new ItemKey(sender, _context.Self, id))).OfType<IncomingMessage>())
        {
            if (!inbox.IsUnconfirmed && !message.IsDeferred)
                continue;
            Finish(message, QueueState.Cancelled);
            hasDropped = true;
        }

        inbox.OnConfirmed(hasDropped);
    }

    /// <summary>Reads a stored message.</summary>
    /// <returns>Null if it is damaged, or the disk cannot be read at the moment.</returns>
    public OpenedMessage? Read(IncomingMessage message, out bool isDamaged)
    {
        isDamaged = false;
        if (message.Opened is { } arrived)
        {
            message.Opened = null;
            return arrived;
        }

        byte[]? body;
        try
        {
            body = _context.Journal.ReadBody(message.Row);
        }
        catch (IOException)
        {
            return null;
        }

        OpenedMessage? opened = _context.Cipher.OpenMessage(message.Key, body);
        isDamaged = opened is null;
        return opened;
    }

    /// <summary>Ends a message with the outcome of its delivery, and sends the receipt.</summary>
    public void Complete(IncomingMessage message, DeliveryItem item, Outcome outcome)
    {
        if (outcome.State == QueueState.Handled)
        {
            _table.Remove(message);
            _handled.Add(message, item);
            if (!Senders.ContainsKey(message.Key.From))
                _handled.Flush();
            return;
        }

        bool isKept = outcome is { State: QueueState.Rejected, Cause: RejectionCause.Content } && Kept.TryAddUnreadable(message, outcome);
        if (!isKept)
            Complete(message, item.Content, item.SenderKey, outcome);
    }

    /// <summary>Ends a message that has failed, and sends the receipt.</summary>
    public void Complete(IncomingMessage message, MessageContent content, string senderKey, Outcome outcome)
    {
        _handled.Flush();      // receipts keep their order
        if (_table.Remove(message))
            Kept.Add(message, outcome);
        Announce(message.Key, outcome.State, message.Deadline, message.Custodians);
        SendReceipt(message.Key, content.MessageId, senderKey, outcome, message.Deadline);
        if (outcome.State != QueueState.Handled)
            _context.Warn(content.MessageId, $"from {_context.View.LabelOf(message.Key.From)} on '{message.Topic}': {outcome.Reason}");
    }

    /// <summary>A receiver has completed a message after its expiry, its cancellation or its time limit.</summary>
    public void OnHandledLate(DeliveryItem item)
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
        if (message.IsDeferred || message.IsCancelled)
            Remove(message);
        else if (_table.Remove(message))
            Kept.Add(message, new Outcome(QueueState.Expired, message.Attempts, message.Reason));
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
        _context.Ledger.Set(key.From, key.To, key.Id.Origin, state, Math.Max(deadline + _context.ClockStep, ExpiryOf(key)) + DurableId.Retention);

    /// <summary>Remembers the outcome of work for a week. Only its sender can repeat it, and could as well assign it to another worker.</summary>
    public void RecordWork(ItemKey key, QueueState state) =>
        _context.Ledger.Set(key.From, key.To, key.Id.Origin, state, _context.Now + DurableId.Retention);

    public void SendReceipt(ItemKey key, DurableId messageId, string senderKey, Outcome outcome, long deadline) =>
        Receipts.Send(new Receipt(key, messageId, senderKey, outcome, deadline), expectsMore: Senders.ContainsKey(key.From));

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

    private void RequestResend(PeerId sender)
    {
        if (_context.Members.IsPresent(sender))
            _context.Send(sender, new QueuePacket.Resend());
    }

    private void FinishHandled(IncomingMessage message, DeliveryItem? item)
    {
        Announce(message.Key, QueueState.Handled, message.Deadline, message.Custodians);
        OpenedMessage? opened = item is null ? Read(message, out _) : new OpenedMessage(item.Content, item.SenderKey);
        if (opened is null)
        {
            // Without a receipt, the sender learns the outcome when it offers the message again.
            _context.Journal.Delete(message.Row, hasBody: true);
            return;
        }

        Outcome outcome = new(QueueState.Handled, message.Attempts);
        Receipt receipt = new(message.Key, opened.Content.MessageId, opened.SenderKey, outcome, message.Deadline) { Row = message.Row };
        Receipts.Send(receipt, expectsMore: Senders.ContainsKey(message.Key.From));
    }

    private void Announce(ItemKey key, QueueState state, long deadline, ImmutableArray<PeerId> custodians)
    {
        Record(key, state, deadline);
        _context.Journal.AfterCommit(() =>
        {
            foreach (PeerId custodian in custodians)
            {
                if (_context.Members.IsPresent(custodian))
                    _context.Send(custodian, new QueuePacket.Release(key));
            }
        });
    }

    private void ForEachSender(Action<SenderInbox> then) => Array.ForEach([.. Senders.Values], then);
}
